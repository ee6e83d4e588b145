#pragma once
#include "node/commands/plan_report.hpp"
#include "node/scenario_file.hpp"

namespace weft {

// Simulates a scenario over time, and prints or draws each member's lag and bytes. Gives the exit status.
[[nodiscard]] int report_traffic(const scenario& what, const plan_report& how);

} // namespace weft
