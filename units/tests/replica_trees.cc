#include "tests/replica/trees/model_test.cpp"
#include "tests/replica/trees/tree_test.cpp"
#include "tests/replica/trees/tree_undo_test.cpp"
