#include "tests/replica/presence/presence_test.cpp"
