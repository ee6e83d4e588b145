#pragma once
#include "node/config.hpp"
#include "topology/plan.hpp"

#include <map>
#include <vector>

namespace weft {

// Prints what the plan `chosen` costs for these members, beside other plans. Draws it if that was requested.
// Returns the exit status.
int report_plans(const std::vector<member>& members, const plan_shape& chosen,
                 const plan_report& how);

// "star around berlin", "tree, 8 below each": a plan for people.
[[nodiscard]] std::string describe(const plan_shape& shape);

// Prints which partial members depend on a single other member. `servers` is as from sole_servers.
void report_sole_servers(const std::map<std::string, std::string>& servers);

} // namespace weft
