#pragma once
#include "node/config.hpp"
#include "topology/plan.hpp"

#include <map>
#include <vector>

namespace weft {

// Says what linking these members by `chosen` costs, beside other plans, and draws it if that is asked for.
// Gives the exit status.
int tell_plans(const std::vector<member>& members, const plan_shape& chosen,
               const plan_report& how);

// "star around berlin", "tree, 8 below each": a plan for people.
[[nodiscard]] std::string describe(const plan_shape& shape);

// Says which partial members depend on a single other member. `servers` is as from sole_servers.
void tell_sole_servers(const std::map<std::string, std::string>& servers);

} // namespace weft
