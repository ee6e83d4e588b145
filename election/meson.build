election_sources = files(
  'hard_state.cpp',
  'bootstrap.cpp',
  'primary_record.cpp',
  'raft.cpp',
  'succession.cpp',
  'voters.cpp',
)
