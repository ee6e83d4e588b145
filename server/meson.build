subdir('page')
# Only its headers are used, so that programs need not link it.
meson.get_compiler('cpp').has_header('toml++/toml.h', required: true)
# What is mostly Asio's and Beast's code, the servers for Redis and for editors, and runbooks.
connections_layer = static_library('weft_connections', unit['server/http_beast'], unit['server/redis'],
  unit['server/editors'], unit['server/runbooks'],
  cpp_args: version_argument,
  include_directories: root,
  dependencies: [needs, precompiled['program']],
  pic: true,
  override_options: without_work)

server_static = static_library('weft_server', page_source, unit['server/http'], unit['server/import'],
  link_whole: connections_layer,
  cpp_args: version_argument,
  include_directories: root,
  dependencies: [needs, dependency('iconv'), precompiled['library']],
  pic: true,
  override_options: optimized,
  install: not wheel)
