#pragma once
#include "base/result.hpp"
#include "topology/members.hpp"
#include "topology/shape.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// A line that some links pass. A link that passes several has their delays together, the lowest rate and the
// highest loss.
struct scenario_line {
    std::string member = {}; // at one end; empty for all links, and then it has no breaks
    std::string to = {};     // at the other end; empty for all
    double kbit_per_s = 0;   // of each link, in each direction; 0: it sets no limit
    double delay_ms = 0;     // one way
    double loss_percent = 0;
    std::uint32_t break_every_s = 0; // 0: never. Only simulate_traffic has breaks
    std::uint32_t break_s = 0;       // how long each lasts

    // Whether the link between these two passes it.
    [[nodiscard]] bool connects(const std::string& a, const std::string& b) const {
        return member.empty() || (member == a && (to.empty() || to == b)) ||
               (member == b && (to.empty() || to == a));
    }
};

// Two members that can reach each other.
struct scenario_reach {
    std::string member = {};
    std::string to = {};
    bool one_way = false;      // only `member` can dial
    std::uint32_t from_s = 0;  // from this second of simulate_traffic on
    std::uint32_t until_s = 0; // 0: for ever
};

// A member that writes random bytes all the time: a partial one into an area of its own, others into the
// common one.
struct scenario_writer {
    std::string member = {};
    double changes_per_minute = 0;
    std::uint32_t change_bytes = 100;
    std::uint32_t keys = 100; // that it writes in turn
};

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
    std::vector<scenario_line> lines = {};
    std::vector<scenario_writer> writers = {}; // for simulate_traffic, like the next
    std::uint32_t seconds = 0;
    // If not empty, no other members can dial each other. That holds once all have joined.
    std::vector<scenario_reach> reach = {};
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

// One member over time: a number for each sample.
struct member_traffic {
    std::vector<std::int64_t> lag_ms =
        {}; // the highest age of a change that it lacked, in steps of 100 ms
    std::vector<std::uint64_t> bytes = {}; // of the frames that it sent and received
};

// What simulate_traffic has measured.
struct traffic {
    std::int64_t sample_ms = 0;
    std::vector<member_traffic> members = {}; // in the scenario's order
};

// Lets the writers write and the lines break for `seconds`, once all members are linked. Errors are as above;
// over_limit also for too many changes.
[[nodiscard]] result<traffic> simulate_traffic(const spread_scenario& what);

} // namespace weft::sim
