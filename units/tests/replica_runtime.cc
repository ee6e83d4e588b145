#include "tests/replica/runtime/checkpointer_test.cpp"
#include "tests/replica/runtime/connections_test.cpp"
#include "tests/replica/runtime/loop_first_mutex_test.cpp"
#include "tests/replica/runtime/write_order_test.cpp"
