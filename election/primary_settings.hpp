#pragma once
#include "base/result.hpp"
#include "clock/dot.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// The heartbeat interval and the election timeout of the voters.
struct raft_times {
    std::int64_t heartbeat_ms = 50;
    std::int64_t silence_ms = 500; // when the leader is silent for this long, another is elected

    // A leader that has heard no majority for this long gives up.
    [[nodiscard]] std::int64_t lease_ms() const { return 2 * silence_ms; }
    // Compares all fields.
    bool operator==(const raft_times&) const = default;
};

// Which voter is the next primary when the old one is gone. If that voter cannot be reached, the next one in
// this order follows. So no preference leaves a cluster without a primary. Only `hand` does, until an
// operator names one.
enum class promotion : std::uint8_t {
    priority, // the highest priority
    lag,      // the voter that lacks the least of what the others have
    load,     // the voter that is least busy
    hand,     // nobody, until an operator names one
};
// The name of the enumerator, such as "priority".
[[nodiscard]] std::string_view to_string(promotion how);
// The promotion of that name, as to_string gives it. Nothing for an unknown name.
[[nodiscard]] std::optional<promotion> parse_promotion(std::string_view name);

// How a cluster elects its primary, and how the role moves. The voters agree on one set of them.
struct primary_settings {
    raft_times times = {};
    promotion by = promotion::priority;
    // A member of a higher priority takes the role back after it was linked for this long; below 0: never.
    std::int64_t failback_ms = 60'000;
    // A job of the primary must end within this time after it was asked to stop.
    std::int64_t stop_ms = 5'000;
    // The primary moves to another region only by hand or by a runbook.
    bool stays_in_region = false;

    // When the other voters fall silent, the primary's jobs have ended after this time.
    [[nodiscard]] std::int64_t runs_on_ms() const { return times.lease_ms() + stop_ms; }
    // Compares all fields.
    bool operator==(const primary_settings&) const = default;
};
// invalid_argument if one of the times is out of range.
[[nodiscard]] result<void> check(const primary_settings& what);

// How one primary followed another. Times are Unix milliseconds, by the clock of the new one.
struct failover {
    std::uint64_t token = 0; // of the new primary
    std::string from;        // empty: there was none
    std::string to;
    std::string why;
    std::uint64_t missed_ms = 0;    // the old one was heard last, or its link closed
    std::uint64_t elected_ms = 0;   // the new one is elected
    std::uint64_t caught_up_ms = 0; // the new one has caught up, and serves; 0: not yet
    // Operations of the old primary that no reachable member had. They arrive when it comes back.
    dot missing_first;
    std::uint64_t missing = 0;

    // Compares all fields.
    bool operator==(const failover&) const = default;
};

} // namespace weft
