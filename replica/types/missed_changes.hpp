#pragma once
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/version_vector.hpp"
#include "replica/types/subscription.hpp"

#include <optional>
#include <vector>

namespace weft {

class driver;

// How far a reader has followed the changes of a replica.
struct change_position {
    version_vector seen; // the operations read; valid at every replica
    // An index into the log of the replica that gave this position: `seen` covers every run before it. 0 at
    // another replica, or if it is not known.
    log_index next{};
    // Of the conflict rules by which the reader has read. Other rules give other values without any change,
    // so the position is outdated under them. Nothing: rules are not compared.
    std::optional<std::uint64_t> rules_version = {};
};

// Changes that a reader missed, because it was interrupted, or because they came too fast.
struct missed_changes {
    std::vector<change_event> events; // in the order of the log; each `now` is of this moment
    change_position position;         // after these events: the next read begins here
    version_vector newest; // all that is here; nothing is missing once `position` covers it
};

// Reads some of the changes since a position from the log. On the loop.
//
//   errors  outdated: the log does not go back so far, or the conflict rules have changed. A reader that
//           keeps a copy begins again with the state
[[nodiscard]] result<missed_changes> read_missed(driver& here, change_position since,
                                                 const subscription_filter& wanted);

} // namespace weft
