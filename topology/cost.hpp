#pragma once
#include "topology/plan.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What a plan costs while all its links are up. Each change then reaches each member once, on a shortest way.
struct plan_cost {
    std::uint64_t links = 0;
    std::uint32_t hops_max = 0;
    double hops_mean = 0;               // from a member to another
    double copies = 0;                  // how often a change is sent over a link, on average
    double copies_between_regions = 0;  // how often from one region to another
    std::string busiest{};              // the member with most links
    std::uint64_t links_of_busiest = 0; // how many links it has
    std::uint64_t cut_off = 0; // members that a change of the busiest member does not reach
    bool sampled = false;      // hops and copies are those of some origins, spread over all
};

// not_found if no member has this name. The error lists the names that there are.
[[nodiscard]] result<void> check_name(const std::vector<member>& members, std::string_view name);
// invalid_argument if the hub is a partial member, although there are full ones.
[[nodiscard]] result<void> check_hub(const std::vector<member>& members, const plan_shape& shape);
// not_found if the plan names somebody who is no member.
[[nodiscard]] result<void> check_names(const std::vector<member>& members, const plan_shape& shape);
// The same, and invalid_argument if the plan cuts a member off or names a partial member as its hub.
[[nodiscard]] result<void> check_possible(const std::vector<member>& members,
                                          const plan_shape& shape);

// Counts the links, hops and copies of a plan. In a large cluster it samples the origins.
[[nodiscard]] plan_cost cost_of(const std::vector<member>& members, const link_plan& plan);

// The partial members that depend on a single other member, each with the name of that one. It is their only
// neighbour in the plan, or their only full neighbour.
[[nodiscard]] std::map<std::string, std::string> sole_servers(const std::vector<member>& members,
                                                              const link_plan& plan);

} // namespace weft
