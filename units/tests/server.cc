#include "tests/server/serve_test.cpp"
