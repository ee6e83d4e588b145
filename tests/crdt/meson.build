crdt_tests = files(
  'bounded_counter_test.cpp',
  'compact_json_test.cpp',
  'counter_test.cpp',
  'dot_store_test.cpp',
  'dot_vector_test.cpp',
  'flag_test.cpp',
  'history_test.cpp',
  'json_scanner_test.cpp',
  'laws_test.cpp',
  'map_test.cpp',
  'object_test.cpp',
  'register_test.cpp',
  'sequence_test.cpp',
  'set_test.cpp',
  'value_test.cpp',
)

# Every block of docs/types.md, compiled, with its stated results checked.
crdt_tests += custom_target('types_doc_test',
  command: [import('python').find_installation('python3'),
    files('../docs/extract.py'), '@INPUT@', '@OUTPUT@'],
  input: '../../docs/types.md',
  output: 'types_doc_test.cpp',
  depend_files: files('../docs/extract.py'))
