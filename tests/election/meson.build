election_tests = files(
  'bootstrap_test.cpp',
  'raft_group.cpp',
  'raft_test.cpp',
  'succession_test.cpp',
  'voters_test.cpp',
)
