// The first file forks, so it runs before Asio has started threads of its own.
#include "tests/guest/process_test.cpp"

#include "tests/guest/async_test.cpp"
#include "tests/guest/disk_failure_test.cpp"
