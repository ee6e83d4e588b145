// The tests of conflict rules that differ or change.
#include "tests/sim/other_rules_test.cpp"
#include "tests/sim/rule_changes_test.cpp"
#include "tests/sim/stored_rules_test.cpp"
#include "tests/sim/typed_rules_test.cpp"
