#pragma once
#include "base/env.hpp"
#include "election/primary_settings.hpp"

#include <algorithm>
#include <cstdint>

namespace weft {

// Decides when a follower takes its leader for silent. It waits longer if heartbeats have come late.
class failure_detector {
public:
    // The wait begins anew.
    void restart(instant now) { heard_ = now; }
    // Another heartbeat of the same leader has come. Call it before `restart`.
    void note_gap(instant now) {
        constexpr std::int64_t kept_permille = 999;
        longest_gap_us_ =
            std::max((now.ns - heard_.ns) / 1'000, longest_gap_us_ * kept_permille / 1'000);
    }
    // There is another leader, or none.
    void forget_gaps() { longest_gap_us_ = 0; }
    // The link with the leader has closed.
    void note_link_lost(instant now) { link_lost_ = now; }

    // When the leader was last heard.
    [[nodiscard]] instant heard() const { return heard_; }
    // When the link with the leader last closed.
    [[nodiscard]] instant link_lost() const { return link_lost_; }
    // From when on the leader counts as silent.
    [[nodiscard]] instant silent_at(const raft_times& times) const {
        constexpr std::int64_t silences_max = 4;
        return heard_.after_ms(std::clamp(3 * longest_gap_us_ / 1'000, times.silence_ms,
                                          silences_max * times.silence_ms));
    }

private:
    instant heard_;
    instant link_lost_;
    std::int64_t longest_gap_us_ = 0; // between two heartbeats; old gaps count less and less
};

} // namespace weft
