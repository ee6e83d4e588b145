#pragma once
#include "base/result.hpp"
#include "topology/members.hpp"
#include "topology/shape.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// The input of a simulation: the members, the plan that links them, and the network between them.
struct spread_scenario {
    std::vector<member> members = {};
    plan_shape shape = {};
    std::string from = {};               // the member that writes; empty for the first one
    double delay_ms = 1;                 // one way, inside a region
    double region_delay_ms = 40;         // one way, between two regions
    std::uint32_t megabytes_per_s = 100; // of each link
    std::uint32_t loss_percent = 0;      // how many frames lose a packet, which is sent again
    std::string dies = {};               // a member that is killed after the first change, if any
    std::uint64_t seed = 1;
};

// How one change reached all members. It is measured with real replicas over simulated links.
struct spread {
    std::vector<double> arrivals_ms = {}; // one for each member; below 0 if the change never came
    std::uint64_t messages = 0;           // that carried the change, from all members
    std::uint64_t bytes = 0;              // of these messages
    std::string busiest = {};             // the member that sent the most bytes
    std::uint64_t busiest_bytes = 0;      // the bytes that `busiest` sent
    std::vector<std::uint64_t> messages_by = {}; // sent by each member, in the scenario's order
    std::vector<std::uint64_t> bytes_by = {};    // sent by each member, in the same order
    std::uint64_t duplicates = 0; // messages that came to a member that had the change already
    // If a member died: the time from its death until the next change had reached all other members.
    std::optional<double> recovered_ms = {};
};

// The most members that simulate_spread takes.
inline constexpr std::size_t spread_members_max = 1'000;

// Simulates how one change spreads through the members of a scenario.
//
//   errors  invalid_argument: the members cannot be linked so, or an unknown name. over_limit: too many
//           members. timed_out: the change did not come to all within a minute of virtual time
[[nodiscard]] result<spread> simulate_spread(const spread_scenario& what);

} // namespace weft::sim
