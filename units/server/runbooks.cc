// Runbooks, with what they need to read TOML and to call other services.
#include "server/config/outside.cpp"
#include "server/config/toml_reader.cpp"
#include "server/runbooks/runbook.cpp"
#include "server/runbooks/runbook_runner.cpp"
#include "server/runbooks/shipped_runbooks.cpp"
