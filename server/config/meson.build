# For the program and the C interface.
# Its headers are enough, and conda-forge has no file for pkg-config.
tomlplusplus = dependency('tomlplusplus', required: not meson.get_compiler('cpp').has_header('toml++/toml.h'))
config_static = static_library('weft_config', unit['program/config'],
  dependencies: [weft_server, tomlplusplus, precompiled['program']], pic: true, override_options: without_work)
