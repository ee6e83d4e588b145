boost_test = dependency('boost', version: '>=1.81', modules: ['unit_test_framework'])
rapidcheck = meson.get_compiler('cpp').find_library('rapidcheck')
test_arguments = on_windows ? [] : ['-DBOOST_TEST_DYN_LINK']
if for_dev_test
  test_arguments += '-DWEFT_TESTS_IN_PARTS'
endif
# Test cases do little work of their own. Where the build's time counts, they are not optimized.
of_cases = meson.is_cross_build() ? ['unity=off', 'optimization=0'] : without_work
test_needs = [weft, boost_test, rapidcheck]
test_main = static_library('test_main', 'main.cpp', dependencies: boost_test, cpp_args: test_arguments,
  include_directories: root, override_options: of_cases)

# What a simulated world is made of; the tests and sim_main share it.
sim_world = static_library('sim_world', unit['tests/world'], unit['tests/area_world'], unit['tests/device_world'],
  unit['tests/made_up'],
  dependencies: [weft, precompiled['library']], include_directories: root, override_options: optimized)

# Every block of these pages, compiled, with its stated results checked.
types_doc_test = custom_target('types_doc_test',
  command: [import('python').find_installation('python3'), files('docs/extract.py'), '@INPUT@', '@OUTPUT@'],
  input: ['../docs/types.md', '../docs/plain-values.md'],
  output: 'types_doc_test.cpp',
  depend_files: files('docs/extract.py'))

# One program for each folder, so that `./dev test replica/links` builds little. The suite `compiled` has all test
# programs in C++ and C, which every run of CI repeats under sanitizers.
programs = {
  'crdt': [unit['tests/crdt'], types_doc_test],
  'find': [unit['tests/find'], sqlite.found() ? 'find/sql_test.cpp' : []],
  'recovery': [unit['tests/recovery_disk'], unit['tests/recovery_archive']],
  'sim': [unit['tests/sim'], unit['tests/sim_cluster'], unit['tests/sim_devices'], unit['tests/sim_recovery'],
    unit['tests/sim_attachments'], unit['tests/sim_relays'], unit['tests/sim_rules'], unit['tests/sim_compaction']],
}
foreach folder : ['base', 'clock', 'resolve', 'election', 'topology', 'transport', 'health', 'server', 'records',
    'guest', 'replica', 'replica/api', 'replica/areas', 'replica/cluster', 'replica/history', 'replica/links',
    'replica/detours', 'replica/presence', 'replica/primary', 'replica/runtime', 'replica/state',
    'replica/trees', 'replica/undo']
  programs += {folder: unit['tests' / folder.underscorify()]}
endforeach
if on_windows
  programs += {'windows': 'windows/system_test.cpp'}
endif
disk_calls = '-Wl,--wrap=write,--wrap=writev,--wrap=pwrite64,--wrap=renameat,--wrap=fdatasync'
foreach folder, sources : programs
  if on_windows and folder not in ['base', 'clock', 'crdt', 'find', 'records', 'recovery', 'transport', 'windows']
    continue
  endif
  name = folder.underscorify()
  # The tests of these two layers use names that the replica has, too.
  header = folder in ['clock', 'crdt'] ? [] : precompiled['tests']
  program = executable('test_' + name, sources,
    objects: optimized_first, link_whole: test_main,
    link_with: [sim_world, folder in ['server', 'guest'] ? server_static : []],
    link_args: folder == 'guest' ? disk_calls : [],
    dependencies: [test_needs, header], cpp_args: test_arguments,
    include_directories: root, override_options: of_cases)
  # The simulator's take longest, so they run in five processes.
  parts = {name: []}
  if name == 'sim'
    suites = {
      'sim_worlds': 'simulated_worlds,relayed_calls,detour_stories',
      'sim_disks': 'simulated_archive,crash_images_of_a_life,disk_faults_in_a_life',
      'sim_links': 'simulated_election,simulated_presence,differences,thin_lines,devices_that_write,devices_ways_out',
      'sim_areas': 'simulated_areas,simulated_bootstrap,simulated_attachments,attachments_of_devices',
    }
    apart = []
    parts = {}
    foreach part, which : suites
      parts += {part: ['--run_test=' + which]}
      apart += which
    endforeach
    parts += {'sim': ['--run_test=!' + ','.join(apart)]}
  endif
  if name in ['find', 'records']
    test(name + '_packed', program, env: {'WEFT_CACHE_BYTES': '0'}, timeout: 2400, suite: [name, 'compiled'],
      args: ['--color_output=no', '--log_level=test_suite',
        '--run_test=!' + (name == 'records' ? 'record_model' : 'finding_in_packed_keys,lists_on_a_screen')])
  endif
  if name in ['replica_trees', 'replica_undo']
    test(name + '_packed', program, env: {'WEFT_CACHE_BYTES': '0'}, timeout: 2400, suite: [name, 'compiled', 'replica'],
      args: ['--color_output=no', '--log_level=test_suite'])
  endif
  foreach part, which : parts
    test(part, program, args: ['--color_output=no', '--log_level=test_suite'] + which,
      priority: {'sim': 2, 'transport': 1, 'recovery': 1}.get(name, 0), # the longest begin first
      timeout: 2400, suite: [name, 'compiled'] + (folder.contains('/') ? [folder.split('/')[0]] : []))
  endforeach
endforeach

if on_windows
  foreach name, source : {'application': 'windows/application.cpp', 'open_program': 'python/open_program.cpp'}
    executable(name, source,
      dependencies: [weft, precompiled['program']], include_directories: root, override_options: without_work)
  endforeach
  subdir_done()
endif

# The longest come first. `./dev test` starts the suite `early` as soon as the program is built.
foreach part : ['page', 'page_safety', 'page_truth', 'primary', 'archive', 'node', 'bounds', 'watch', 'commands',
    'http', 'drill', 'import',
    'topology', 'identity', 'conflicts', 'network', 'answers', 'access', 'members', 'bundle', 'areas', 'released',
    'exhaustion', 'presence', 'together', 'memory', 'redis', 'guarantees', 'export', 'area_archive', 'text',
    'values', 'transports', 'tool_edits', 'starts', 'blocks', 'large_store', 'budget', 'disk',
    'machines', 'users', 'service', 'system', 'redis_clients', 'sql', 'lines', 'terminal', 'redis_answers',
    'encryption', 'lan', 'devices', 'attachments', 'editors', 'tree', 'loopback', 'supervision',
    'protection']
  test(part == 'node' ? 'node' : 'node_' + part, import('python').find_installation(),
    args: [files('node' / part + '_test.py'), weft_exe],
    depends: weft_exe, timeout: 1800, suite: ['node', 'early'])
endforeach
test('node_released_packed', import('python').find_installation(), args: [files('node/released_test.py'), weft_exe],
  env: {'WEFT_CACHE_BYTES': '0'}, depends: weft_exe, timeout: 1800, suite: ['node', 'early'])

# The same tests in a program that has set a locale with a decimal comma.
localedef = find_program('localedef', required: false)
if localedef.found() and import('fs').exists('/usr/share/i18n/locales/de_DE')
  german = custom_target('de_DE', output: 'de_DE', command: [localedef, '-i', 'de_DE', '-f', 'ISO-8859-1', '@OUTPUT@'])
  weft_with_comma = executable('weft_with_comma', 'node/decimal_comma.cpp',
    objects: [before_program, weft_exe.extract_all_objects(recursive: false)], link_with: node_parts,
    cpp_args: '-DWEFT_LOCALES="@0@"'.format(meson.current_build_dir()), link_args: quick_start,
    dependencies: [weft_server, with_mimalloc ? allocator : [], libedit], override_options: without_work)
  foreach part : ['import', 'values', 'redis_answers']
    test('node_' + part + '_comma', import('python').find_installation(),
      args: [files('node' / part + '_test.py'), weft_with_comma], depends: german, timeout: 1800, suite: 'node')
  endforeach
endif

record_program = executable('record_program', 'node/record_program.cpp',
  dependencies: [weft, precompiled['program']], include_directories: root, override_options: without_work)
test('node_page_records', import('python').find_installation(), args: [files('node/page_records_test.py'), weft_exe],
  env: {'WEFT_RECORD_PROGRAM': record_program.full_path()}, depends: [weft_exe, record_program], timeout: 600,
  suite: 'node')

# Random histories of real Yjs documents must have the same order here: `./dev yjs` tries many more.
yjs_order = executable('yjs_order', 'yjs/order.cpp', dependencies: [weft, precompiled['program']],
  include_directories: root, override_options: without_work)
yjs_store = executable('yjs_store', 'yjs/store.cpp', dependencies: [weft, precompiled['program']],
  include_directories: root, override_options: without_work)
test('yjs', import('python').find_installation(),
  args: [files('yjs/order_test.py'), yjs_order, yjs_store,
    meson.project_source_root() / 'build/npm/tests/yjs/node_modules'],
  timeout: 1800, suite: 'compiled')

test('compiler_messages', import('python').find_installation(),
  args: [files('compiler_messages_test.py'), meson.get_compiler('cpp').cmd_array()], timeout: 600)

c_compiler = meson.get_compiler('cpp').cmd_array()
if get_option('b_sanitize') != 'none'
  c_compiler += '-fsanitize=' + get_option('b_sanitize')
endif
test('c', import('python').find_installation(), args: [files('c/c_test.py'), weft_exe, c_shared, ' '.join(c_compiler)],
  timeout: 1800, suite: ['c', 'compiled'])

if python_package.length() > 0
  open_program = executable('open_program', 'python/open_program.cpp',
    dependencies: [weft, precompiled['program']], include_directories: root, override_options: without_work)
  tree_program = executable('tree_program', 'python/tree_program.cpp',
    dependencies: [weft, precompiled['program']], include_directories: root, override_options: without_work)
  resolver_programs = [
    executable('resolver_in_cpp', 'python/resolver_in_cpp.cpp',
      dependencies: [weft, precompiled['program']], include_directories: root, override_options: without_work),
    executable('resolver_in_c', 'python/resolver_in_c.c',
      link_with: c_shared, include_directories: include_directories('../include'))]
  test('python', find_program('python/run_pytest'), args: [meson.project_build_root(), c_compiler],
    depends: [python_package, weft_exe, open_program, tree_program, resolver_programs],
    timeout: 1800, suite: 'python')
  if get_option('b_sanitize') == 'none'
    test('transcript', python, args: [files('promise/transcript.py'), meson.project_build_root()],
      depends: [python_package, weft_exe], timeout: 1800, suite: 'promise')
  endif
endif
test('promise', import('python').find_installation(), args: files('promise/promise_test.py'), suite: 'promise')
if get_option('examples') and get_option('b_sanitize') == 'none'
  test('ci_turns', import('python').find_installation(), args: [files('ci_turns_test.py'), meson.project_build_root()],
    timeout: 600)
endif

test('command_list', import('python').find_installation(),
  args: [files('../docs/command_list.py'), weft_exe, '--check'], timeout: 600, suite: 'docs')
test('docs', import('python').find_installation(), args: files('docs/docs_test.py'), suite: 'docs')

# The simulator as a program: any seed, for as long as one likes; see ./dev sim.
# A sixth of a simulated second is small allocations; mimalloc takes half the time for them.
sim_main = executable('sim_main', 'sim/sim_main.cpp', link_with: sim_world,
  dependencies: [weft, mimalloc, precompiled['library']], include_directories: root, override_options: optimized)
test('sweep', import('python').find_installation(), args: [files('sim/sweep_test.py'), sim_main], timeout: 600,
  suite: 'sim')

subdir('fuzz')
