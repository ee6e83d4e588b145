#include "tests/find/index_test.cpp"
#include "tests/find/live_test.cpp"
#include "tests/find/paged_test.cpp"
#include "tests/find/structs_test.cpp"
