#include "tests/guest/async_test.cpp"
#include "tests/guest/disk_failure_test.cpp"
#include "tests/guest/process_test.cpp"
