# For the program and the C interface.
config_static = static_library('weft_config', unit['program/config'],
  dependencies: [weft_server, precompiled['program']], pic: true, override_options: without_work)
