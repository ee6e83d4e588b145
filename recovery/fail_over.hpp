#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class replica;

// Where fail_over moves the role of the primary. Without `to_region` and `to`, any voter will do.
struct fail_over_options {
    std::string to_region = {};
    std::string to = {}; // a member
    // Most voters are gone for good, so those that are left may begin a new group. If the others still run,
    // cut off from here, both sides have a primary until they meet.
    bool majority_is_lost = false;
    std::int64_t timeout_ms = 60'000;
};

// What a failover has cost.
struct fail_over_report {
    std::string from; // the primary before; the same as `to` if the role has not moved
    std::string to;
    std::int64_t took_ms = 0; // the call
    // The time that is compared with the RTO. It is `took_ms`, or the time without a primary after `from` was
    // lost, if that is longer.
    std::int64_t recovery_ms = 0;
    // Operations that the lost primary is known to have made, and that no member here has.
    std::uint64_t missing_operations = 0;
    // The time that is compared with the RPO: at most so long before the loss they were made. Nothing if that
    // is not known.
    std::optional<std::uint64_t> missing_ms = 0;
    // Members that are not reached. What they have written since their last contact is not counted.
    std::vector<std::string> away;
    // Against the targets of weft::serve's `dr`, or of health::expect. One that is not set is met.
    bool meets_rto = true;
    bool meets_rpo = true;
};

// Moves the role of the primary, and waits until the new one serves and has answered: docs/drills.md. Call it
// at any member that is left. If the role is there already, nothing moves.
//
//   not_found     the cluster elects no primary, or has no such voter
//   unreachable   that voter is away, or most voters are and `majority_is_lost` is not set
//   timed_out     names the last obstacle; the role may yet move
[[nodiscard]] result<fail_over_report> fail_over(replica& node,
                                                 const fail_over_options& options = {});
// The same without waiting. `done` is called once, unless the replica closes first.
void fail_over(replica& node, const fail_over_options& options,
               std::function<void(result<fail_over_report>)> done);

} // namespace weft
