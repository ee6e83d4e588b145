#include "health/health.cpp"
#include "health/metrics.cpp"
#include "health/own_checks.cpp"
#include "health/report.cpp"
