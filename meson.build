project('weft', 'cpp',
  version: '0.6.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.1',
  default_options: [
    'warning_level=2',
    'buildtype=release',
    'b_ndebug=false',
    # The sources are compiled in the groups of units/. -Dunity=off compiles each alone.
    'unity=on',
  ])

on_windows = host_machine.system() == 'windows'
wheel = get_option('wheel')
if wheel and get_option('wheel_library') != ''
  subdir('python/weft')
  subdir_done()
endif

# The cross compiler for Windows is older.
compiler = meson.get_compiler('cpp')
least_version = {'gcc': '16', 'clang': '22'}.get(compiler.get_id(), '0')
if not meson.is_cross_build() and compiler.version().version_compare('<' + least_version)
  error('weft needs GCC 16, or Clang 22 with its library, and this is @0@ @1@. Name a newer compiler in CXX.'.format(
    compiler.get_id(), compiler.version()))
endif

# Debian 12's Meson does not know this value of cpp_std, and would recommend that option for the usual spelling.
add_project_arguments('--std=c++23', language: 'cpp')
add_project_arguments('-Wshadow', '-Wconversion', language: 'cpp')
# The standard library's own assertions stay on in release, as ours do.
add_project_arguments('-D_GLIBCXX_ASSERTIONS', language: 'cpp')
# GCC reports false positives of these in the code of the standard library and of Asio, when it optimizes and with
# sanitizers; the last one wherever sources are compiled together.
foreach flag : ['-Wno-restrict', '-Wno-maybe-uninitialized', '-Wno-stringop-overflow', '-Wno-stringop-overread',
    '-Wno-array-bounds', '-Wno-free-nonheap-object', '-Wno-mismatched-new-delete', '-Wno-subobject-linkage']
  if meson.get_compiler('cpp').get_id() == 'gcc'
    add_project_arguments(flag, language: 'cpp')
  endif
endforeach

if meson.get_compiler('cpp').get_id() == 'clang'
  add_project_arguments('-Wno-deprecated-declarations', language: 'cpp') # Boost 1.81 uses std::aligned_storage
  add_project_arguments('-Wthread-safety', language: 'cpp') # base/thread_safety.hpp
endif

if get_option('b_sanitize') != 'none' # reports name functions and lines; more takes a fifth of the compilation
  add_project_arguments('-g1', language: 'cpp')
endif
# Only the fuzzers look for a use after return. The code for it would take a tenth of the compilation.
if get_option('b_sanitize').contains('address') and compiler.get_id() == 'clang' and not get_option('fuzzers')
  add_project_arguments('-fsanitize-address-use-after-return=never', language: 'cpp')
endif
if get_option('b_sanitize').contains('undefined')
  # The compilation takes a third less without these three: a null pointer ends the process anyway, the address
  # sanitizer knows the size of objects better, and a wrong type behind a pointer is what the compiler refuses here.
  add_project_arguments('-fno-sanitize=null,object-size,vptr', '-fno-sanitize-recover=undefined', language: 'cpp')
  # GCC takes 30 % less again without these two; the fuzz targets, which clang compiles, have them.
  if meson.get_compiler('cpp').get_id() == 'gcc'
    add_project_arguments('-fno-sanitize=pointer-overflow,alignment', language: 'cpp')
  endif
endif
# GCC's thread sanitizer does not model fences; Asio has them beside its locks, not instead of them.
if get_option('b_sanitize') == 'thread' and meson.get_compiler('cpp').get_id() == 'gcc'
  add_project_arguments('-Wno-tsan', language: 'cpp')
endif
# A build of `./dev test`, with sanitizers or plain: its time counts.
for_dev_test = get_option('b_sanitize') != 'none' or get_option('optimization') == '1'

# Clang takes a fifth less time there if it inlines only small functions.
if for_dev_test and meson.get_compiler('cpp').get_id() == 'clang'
  add_project_arguments('-mllvm', '-inline-threshold=30', '-mllvm', '-inlinehint-threshold=60', language: 'cpp')
endif

# Meson builds for debugging where a program names no build type. A subproject would then be many times slower.
optimized = ['unity=off'] # the groups are those of units/, and Meson must not form its own
if meson.is_subproject() and get_option('optimization') == '0'
  named = run_command(find_program('include/weft/build_type_named'), meson.global_source_root(),
    meson.global_build_root(), check: false)
  if named.returncode() != 0
    optimized += 'optimization=3'
  endif
endif
# In a build of `./dev test`, what does little work of its own is compiled without optimization: that halves its time.
without_work = for_dev_test ? ['unity=off', 'optimization=0'] : optimized

# The library is built once, for both its forms; nobody replaces a function of it from outside, so the compiler
# may inline them.
if not on_windows
  add_project_arguments('-fno-semantic-interposition', language: 'cpp')
endif
# Two numbers that were just written apart are not read together: the processor would wait until both are in its cache.
add_project_arguments('-fno-tree-slp-vectorize', language: 'cpp')

# All processors must round alike, or replicas differ. On arm64 compilers would fuse a product and a sum into one step.
add_project_arguments('-ffp-contract=off', language: 'cpp')

if get_option('fuzzers')
  add_project_arguments('-fsanitize=fuzzer-no-link', language: 'cpp')
endif

# Inside another project weft is the library alone.
alone = not meson.is_subproject()

root = include_directories('.')
expected = []
if not meson.get_compiler('cpp').has_header('tl/expected.hpp')
  expected = dependency('tl-expected')
endif
# What the library links. Static ones need it, too: `libraries_private` of weft.pc, and CMakeLists.txt.
needs = [
  expected,
  dependency('threads'),
  dependency('boost', version: '>=1.81', modules: ['url']),
  dependency('capnp'),
  dependency('libzstd'),
  dependency('liblz4'),
  dependency('zlib'),
  dependency('libxxhash'),
  dependency('fmt', version: '>=9'),
  dependency('expat'),
  # Its pkg-config file would define the macro with which utf8proc itself is built.
  meson.get_compiler('cpp').find_library('utf8proc', has_headers: 'utf8proc.h'),
  dependency('openssl', version: '>=3.0'),
]

# weft waits until a socket is ready, also a listening one, and moves sockets between loops. Asio's completion ports
# are made for neither. A program that uses Asio itself needs the same definitions.
system_flags = on_windows ? ['-DBOOST_ASIO_DISABLE_IOCP', '-DBOOST_SYSTEM_USE_UTF8'] : []
system_libraries = on_windows ? ['-lws2_32', '-lmswsock', '-lbcrypt', '-lcrypt32', '-liphlpapi', '-lntdll'] : []
if on_windows
  add_project_arguments('-DWIN32_LEAN_AND_MEAN', '-DNOMINMAX', language: 'cpp')
  needs += declare_dependency(compile_args: system_flags, link_args: system_libraries)
endif

subdir('units')
subdir('transport')
subdir('json')
subdir('find')
if not wheel
  subdir('include/weft')
endif

# Before 1.0 versions with the same minor number are binary compatible, then those with the same major number.
version = meson.project_version().split('-')[0]
series = version.split('.')[0]
if series == '0'
  series = '0.' + version.split('.')[1]
endif

library_sources = [wire_schema[1]] # transport/wire.cpp includes the other output
foreach name : ['base', 'crdt', 'decisions', 'transport', 'transport_asio', 'replica_state', 'replica_history',
    'replica_links', 'replica_cluster', 'replica_core', 'replica_runtime', 'replica_areas',
    'replica_detours', 'replica_features', 'replica_member', 'replica_api', 'trees', 'replica_undo',
    'recovery_disk', 'recovery', 'archive_objects', 'archive_jobs', 'simulator', 'health', 'find', 'yjs']
  library_sources += unit['library' / name]
endforeach
library_sources += unit['system' / host_machine.system()]
weft_static = static_library('weft', library_sources,
  link_whole: [sockets_layer, beast_layer, json_layer, sql_layer],
  include_directories: root,
  dependencies: [needs, precompiled['library']],
  pic: true,
  override_options: optimized,
  install: not wheel)
version_argument = '-DWEFT_VERSION="@0@"'.format(meson.project_version())
with_program = alone and get_option('program')
with_servers = with_program or get_option('servers')
weft = declare_dependency(
  link_with: weft_static,
  include_directories: [root, include_directories('include')],
  dependencies: needs)
if with_servers
  subdir('server')
  weft_server = declare_dependency(link_with: server_static, dependencies: weft)
endif

# Programs allocate with mimalloc, where it is installed: what one thread frees, others use again, and what nobody
# uses goes back to the system.
mimalloc = declare_dependency()
allocator = dependency('', required: false)
if with_program or wheel
  allocator = meson.get_compiler('cpp').find_library('mimalloc', has_headers: 'mimalloc.h', required: false)
endif
with_mimalloc = allocator.found() and get_option('b_sanitize') == 'none'
if with_mimalloc
  mimalloc = declare_dependency(dependencies: allocator,
    sources: host_machine.system() == 'linux' ? files('node/linux/large_pages.cpp') : [])
endif
# The tests start thousands of commands. With sanitizers each takes a fourth less if its addresses are fixed.
quick_start = get_option('b_sanitize') == 'none' ? [] : ['-no-pie']
# Of an inline function the linker keeps the first copy. Where programs are compiled without optimization, the
# library's objects come before theirs; otherwise the simulator takes nearly twice as long.
optimized_first = for_dev_test ? weft_static.extract_all_objects(recursive: false) : []
if with_program or wheel
  subdir('server/config')
endif
if wheel
  subdir('node')
  subdir('c_api')
  subdir('python/weft')
  subdir_done()
endif

if on_windows
  if with_program
    subdir('node')
    subdir('c_api')
  endif
  subdir('packaging/windows')
  if alone and get_option('tests')
    subdir('tests')
  endif
  subdir_done()
endif

# libweft.so exports nothing that names a type of Boost. So the shared servers have their own copy of two layers.
server_archives = with_servers ? [server_static, sockets_layer, json_layer] : []
public_symbols = find_program('include/weft/public_symbols')
exports = custom_target('exports',
  input: [weft_static, server_archives],
  output: 'libweft.map',
  depend_files: header_files,
  command: [public_symbols, '@OUTPUT@', weft_static, '--for', server_archives])
weft_shared = shared_library('weft',
  link_whole: weft_static,
  link_args: '-Wl,--version-script=' + exports.full_path(),
  link_depends: exports,
  version: version,
  soversion: series,
  install: true)
# So that programs find the library at once. Only root may, and not every system has it.
meson.add_install_script('sh', '-c', 'ldconfig 2>/dev/null || true', skip_if_destdir: true)

libraries = [weft_static, weft_shared, weft_headers]
pkgconfig = import('pkgconfig')
if with_servers
  server_exports = custom_target('server_exports',
    input: server_static,
    output: 'libweft_server.map',
    depend_files: header_files,
    command: [public_symbols, '@OUTPUT@', '@INPUT@'])
  server_shared = shared_library('weft_server',
    link_whole: server_archives,
    link_with: weft_shared,
    link_args: '-Wl,--version-script=' + server_exports.full_path(),
    link_depends: server_exports,
    version: version,
    soversion: series,
    install: true)
  libraries += [server_static, server_shared]
  pkgconfig.generate(
    name: 'weft-server',
    description: 'Commands, web page, HTTP and Redis servers for a weft replica',
    requires: 'weft',
    libraries: ['-L${libdir}', '-lweft_server'])
endif
alias_target('library', libraries)

pkgconfig.generate(
  name: 'weft',
  description: 'Multi-master CRDT replication',
  # Headers and sources of applications come before weft's, wherever both have a file of that name.
  extra_cflags: '-idirafter${includedir}/weft',
  libraries: ['-L${libdir}', '-lweft'],
  # By name: what stands in Requires.private must be installed even where only the shared library is used.
  libraries_private: ['-lboost_url', '-lcapnp', '-lkj', '-lzstd', '-llz4', '-lz', '-lxxhash', '-lssl', '-lcrypto',
                      '-lfmt', '-lexpat', '-lutf8proc', '-pthread'] + (sqlite.found() ? ['-lsqlite3'] : []))
subdir('include/weft/cmake')

if not alone
  weft_dep = declare_dependency(
    link_with: get_option('default_library') == 'static' ? weft_static : weft_shared,
    include_directories: weft_include,
    compile_args: '-idirafter' + meson.current_build_dir() / 'include/weft/public/weft',
    dependencies: expected)
  meson.override_dependency('weft', weft_dep)
  if with_servers
    meson.override_dependency('weft-server', declare_dependency(
      link_with: get_option('default_library') == 'static' ? server_static : server_shared,
      dependencies: weft_dep))
  endif
endif
if not with_program
  subdir_done()
endif

subdir('node')
subdir('c_api')
if get_option('tests')
  subdir('python/weft')
  subdir('tests')
endif
if get_option('examples')
  subdir('examples')
endif
if get_option('benchmarks')
  subdir('bench')
endif
