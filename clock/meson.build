clock_sources = files(
  'causal_context.cpp',
  'hlc.cpp',
  'member_clocks.cpp',
  'stability.cpp',
  'system_time.cpp',
  'duration_text.cpp', 'time_text.cpp',
  'vector_chain.cpp',
  'version_vector.cpp',
)
