find_tests = files('live_test.cpp', 'index_test.cpp', 'structs_test.cpp')
if sqlite.found()
  find_tests += files('sql_test.cpp')
endif
