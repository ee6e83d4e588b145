#pragma once
#include "base/env.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace weft {

// What is added to a wall clock that is known to be wrong. If somebody sets that clock right, the correction
// shrinks by as much at once, so it is never added to the new time.
//
//   jumps    show against the monotonic clock. A jump away from the right time changes nothing: it looks the
//            same as a machine that wakes from sleep
//   threads  one thread calls `set`; all may read
class wall_correction {
public:
    // States that `offset_ms` is to be added to the wall clock as it runs at this moment.
    void set(std::int64_t offset_ms, std::uint64_t wall_ms, instant now) {
        offset_ms_ = offset_ms;
        if (offset_ms != 0) skew_ms_ = skew_ms(wall_ms, now);
    }
    // The offset of the last `set`.
    [[nodiscard]] std::int64_t offset_ms() const { return offset_ms_; }
    // How much of the offset the wall clock has made up by jumps since `set`: from 0 to the offset.
    [[nodiscard]] std::int64_t made_up_ms(std::uint64_t wall_ms, instant now) const {
        return made_up_ms(offset_ms_, wall_ms, now);
    }
    // The wall clock, with what is left of the offset.
    [[nodiscard]] std::uint64_t corrected_ms(time_source& time) const {
        std::int64_t all_ms = offset_ms_;
        std::uint64_t wall_ms = time.wall_ms();
        if (all_ms == 0) return wall_ms;
        return wall_ms +
               static_cast<std::uint64_t>(all_ms - made_up_ms(all_ms, wall_ms, time.now()));
    }

private:
    [[nodiscard]] std::int64_t made_up_ms(std::int64_t all_ms, std::uint64_t wall_ms,
                                          instant now) const {
        std::int64_t jump_ms = skew_ms(wall_ms, now) - skew_ms_;
        if (-jump_ms_min < jump_ms && jump_ms < jump_ms_min) return 0;
        return std::clamp(jump_ms, std::min<std::int64_t>(all_ms, 0),
                          std::max<std::int64_t>(all_ms, 0));
    }

    // Less is no jump: the two clocks are not read at the same moment.
    static constexpr std::int64_t jump_ms_min = 100;

    static std::int64_t skew_ms(std::uint64_t wall_ms, instant now) {
        return static_cast<std::int64_t>(wall_ms) - now.ms_since({});
    }

    std::atomic<std::int64_t> offset_ms_{0};
    std::atomic<std::int64_t> skew_ms_{0}; // the wall clock minus the monotonic one, at `set`
};

} // namespace weft
