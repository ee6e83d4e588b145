#include "tests/fuzz/made_up_operations.cpp"
