# The C interface. It has all of weft inside, and exports only the functions of weft.h.
c_static = static_library('weft_c_calls', unit['program/c_api'],
  link_with: config_static, cpp_args: version_argument,
  dependencies: [weft_server, precompiled['program']],
  pic: true, override_options: without_work)
if wheel or on_windows
  subdir_done()
endif
c_shared = shared_library('weft_c',
  objects: optimized_first, link_whole: c_static,
  # It stays loaded after dlclose, because its threads may still run.
  link_args: ['-Wl,--version-script=' + meson.current_source_dir() / 'libweft_c.map', '-Wl,-z,nodelete'],
  link_depends: 'libweft_c.map',
  soversion: '1',
  install: true)
install_headers('../include/weft/weft.h', subdir: 'weft')
pkgconfig.generate(
  name: 'weft-c',
  description: 'Multi-master CRDT replication, for C',
  libraries: ['-L${libdir}', '-lweft_c'])
