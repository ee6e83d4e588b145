#include "tests/replica/undo/model_test.cpp"
#include "tests/replica/undo/second_writer_test.cpp"
#include "tests/replica/undo/undo_stack_test.cpp"
