capnpc = find_program('capnp')
wire_schema = custom_target('wire_schema',
  input: 'wire.capnp',
  output: ['wire.capnp.c++', 'wire.capnp.h'],
  command: [capnpc, 'compile', '--src-prefix=' + meson.current_source_dir(),
            '-I' + dependency('capnp').get_variable(pkgconfig: 'includedir', default_value: '/usr/include'),
            '-oc++:' + meson.current_build_dir(), '@INPUT@'])

sockets_layer = static_library('weft_sockets', unit['library/sockets'],
  include_directories: root,
  dependencies: [needs, precompiled['program']],
  pic: true,
  override_options: without_work)
beast_layer = static_library('weft_beast', unit['library/beast'],
  include_directories: root,
  dependencies: [needs, precompiled['program']],
  pic: true,
  override_options: without_work)
