subdir('page')
# What is mostly Asio's and Beast's code, and the servers for Redis and for editors.
connections_layer = static_library('weft_connections', unit['server/http_beast'], unit['server/redis'],
  unit['server/editors'],
  cpp_args: version_argument,
  include_directories: root,
  dependencies: [needs, precompiled['program']],
  pic: true,
  override_options: without_work)

server_static = static_library('weft_server', page_source, unit['server/http'], unit['server/import'],
  link_whole: connections_layer,
  cpp_args: version_argument,
  include_directories: root,
  dependencies: [needs, precompiled['library']],
  pic: true,
  override_options: optimized,
  install: not wheel)
