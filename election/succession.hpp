#pragma once
#include "election/primary_record.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// A voter beside the leader, as the leader sees it.
struct successor {
    voter_id id{};
    std::string member;
    std::string region;
    std::uint32_t priority = 0;
    // It is heard, and has an entry of this term and the data that the others had when they met.
    bool ready = false;
    std::int64_t linked_ms = 0;
    std::int64_t lag_ms = 0;
    std::uint32_t load = 0; // thousandths
    weft::fitness fitness = {};
    bool is_heard = false; // it is linked, and has answered a heartbeat lately
};

// The order in which these voters are to follow the leader.
[[nodiscard]] std::vector<voter_id> order_of(const primary_record& now, std::vector<successor> all);

// The voter that takes the role if the primary cannot go on: the first in the order, if it is heard and the
// settings let the role move there by itself. It may be unfit. Null if there is none.
[[nodiscard]] const successor* next_in_line(const primary_record& now,
                                            const std::vector<successor>& all);

// The voter that the leader should hand the role to: one of a higher priority that is back, or one that is
// much less busy. Nothing if the leader stays the primary. `load` and `priority` are the leader's own, and
// `led_ms` is the time since its election.
[[nodiscard]] std::optional<voter_id> heir_of(const primary_record& now, std::uint32_t priority,
                                              std::uint32_t load, std::int64_t led_ms,
                                              const std::vector<successor>& all);

// A leader that begins its term.
struct new_leader {
    std::string name;
    std::string region;
    std::uint64_t term = 0;
    // Unix milliseconds.
    std::uint64_t now_ms = 0;
    std::uint64_t missed_ms = 0; // since when the leader before was missed
};
// The record for the first entry of its term. It says that the leader is the primary, or why nobody is.
[[nodiscard]] primary_record take_office(primary_record last, const new_leader& who);

} // namespace weft
