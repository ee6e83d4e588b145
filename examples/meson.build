# One idea each, whole programs; tests/examples/examples_test.py runs them and reads what they print.
example_programs = []
example_needs = [weft, precompiled['program']]
foreach name : ['chat', 'conflicts', 'counter', 'inventory', 'notes', 'own_line', 'scene']
  example_programs += executable('example_' + name, name + '.cpp',
    dependencies: example_needs, override_options: without_work)
endforeach

example_programs += executable('example_compare', 'topologies/compare.cpp',
  dependencies: example_needs, include_directories: root, override_options: without_work)

example_programs += executable('example_sites', 'sites/office.cpp',
  dependencies: example_needs, override_options: without_work)

example_programs += executable('example_radio', 'radio/harbour.cpp',
  dependencies: example_needs, include_directories: root, override_options: without_work)

example_programs += executable('example_robots', 'robots/robots.cpp',
  dependencies: example_needs, override_options: without_work)

foreach name, source : {'fleet': 'robots/fleet.cpp', 'fleet_tests': 'robots/fleet_tests.cpp'}
  example_programs += executable('example_' + name, source,
    dependencies: example_needs, include_directories: root, override_options: without_work)
endforeach

foreach name, source : {'office': 'inspections/office.cpp', 'tablet': 'inspections/tablet.cpp',
  'tests': 'inspections/tests.cpp'}
  example_programs += executable('example_inspections_' + name, source, include_directories: root,
    dependencies: [name == 'office' ? weft_server : weft, precompiled['program']], override_options: without_work)
endforeach

example_board = executable('example_board', 'python/office.cpp',
  dependencies: example_needs, override_options: without_work)

example_shop = executable('example_shop', 'shop/office.cpp', 'shop/old_till.cpp', 'shop/new_till.cpp',
  dependencies: [weft_server, precompiled['program']], include_directories: root, override_options: without_work)
example_programs += example_shop

example_service = executable('example_service', 'service/service.cpp',
  dependencies: [weft_server, precompiled['program']], override_options: without_work)

# The programs of the README and of the manual, as they are written there.
page_programs = {}
foreach name, from : {'readme': ['first', '../README.md'], 'devices': ['first', '../docs/devices.md'],
  'attachments': ['first', '../docs/attachments.md'], 'tutorial': ['all', '../docs/tutorial.md'],
  'pending': ['all', '../docs/pending.md'], 'finding': ['first', '../docs/finding.md'],
  'simulator': ['first', '../docs/simulator.md'], 'history': ['all', '../docs/history.md'],
  'trees': ['first', '../docs/trees.md'], 'service_page': ['first', '../docs/service.md'],
  'event_loop': ['<weft/asio.hpp>', '../docs/embedding.md']}
  page_programs += {name: executable('example_' + name,
    custom_target(name + '_cpp',
      command: [import('python').find_installation('python3'), files('page_program.py'), from[0],
        '@INPUT@', '@OUTPUT@'],
      input: from[1], output: name + '.cpp', depend_files: files('page_program.py')),
    dependencies: name == 'service_page' ? [weft_server, precompiled['program']] : example_needs,
    override_options: without_work)}
endforeach
example_programs += [page_programs['readme'], page_programs['devices'], page_programs['attachments'],
  page_programs['pending'], page_programs['finding'], page_programs['simulator'], page_programs['history'],
  page_programs['trees'], page_programs['event_loop']]

if get_option('tests')
  test('examples', import('python').find_installation('python3'),
    args: [files('../tests/examples/examples_test.py'), meson.current_build_dir()],
    depends: example_programs, timeout: 1800, suite: 'examples')
  if python_package.length() > 0
    test('python_example', find_program('../tests/python/run_pytest'), args: [meson.project_build_root(), c_compiler],
      env: {'WEFT_TESTS': '../examples/python_test.py'}, depends: [python_package, example_board], timeout: 1800,
      suite: ['python', 'examples'])
    test('tutorial', find_program('../tests/python/run_pytest'), args: [meson.project_build_root(), c_compiler],
      env: {'WEFT_TESTS': '../examples/tutorial_test.py'},
      depends: [python_package, weft_exe, page_programs['tutorial']], timeout: 1800, suite: ['examples', 'docs'])
  endif
  test('node_service_example', import('python').find_installation('python3'),
    args: [files('../tests/node/service_example_test.py'), weft_exe, example_service], timeout: 1800,
    suite: ['node', 'server'])
  test('node_embedded', import('python').find_installation('python3'),
    args: [files('../tests/node/embedded_test.py'), weft_exe, example_shop], timeout: 1800, suite: ['node', 'server'])
endif
