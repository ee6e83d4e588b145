#include "tests/server/new_rules_test.cpp"
#include "tests/server/serve_test.cpp"
#include "tests/server/stored_document_test.cpp"
