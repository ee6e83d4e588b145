#include "tests/health/health_test.cpp"
#include "tests/health/report_test.cpp"
