topology_tests = files(
  'cost_test.cpp',
  'ends_test.cpp',
  'mesh_test.cpp',
  'plans_test.cpp',
)
