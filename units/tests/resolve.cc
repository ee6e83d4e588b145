#include "tests/resolve/audit_trail_test.cpp"
#include "tests/resolve/resolver_test.cpp"
#include "tests/resolve/rules_test.cpp"
#include "tests/resolve/strategies_test.cpp"
