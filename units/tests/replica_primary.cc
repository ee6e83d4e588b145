#include "tests/replica/primary/election_core_test.cpp"
