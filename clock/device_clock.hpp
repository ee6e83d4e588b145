#pragma once
#include "base/env.hpp"

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

namespace weft {

// The members' time minus a device's monotonic clock, in ms. The two differ only if the members' clocks do.
struct members_time {
    std::int64_t earliest_ms = 0;
    std::int64_t latest_ms = 0;

    bool operator==(const members_time&) const = default;
};

// The members' time on a device. It runs with the monotonic clock, so a step of the wall clock does not move
// it.
//
//   reboot    only the wall clock tells how long the machine was off, and it may have been set meanwhile. So
//             until the next link the time is in doubt: it is the wall clock, with or without the kept offset
//   threads   all may read the time; one thread makes the other calls
class device_clock {
public:
    // Times that differ by less are taken for equal.
    static constexpr std::int64_t tolerance_ms = 250;

    // `saved` is what `save` gave last, or empty. `boot` is as in directory_facts.
    void start(byte_view saved, std::string boot, time_source& time);
    // Takes what linked members have said. That ends any doubt.
    void follow(const members_time& heard);

    // The earliest and the latest time that it may be, in Unix milliseconds. Before the first link, both are
    // the wall clock.
    [[nodiscard]] std::pair<std::int64_t, std::int64_t> bounds_ms(time_source& time) const;

    // Whether a start from the last `save` would find another offset.
    [[nodiscard]] bool needs_saving(time_source& time) const;
    // Empty before the first link.
    [[nodiscard]] bytes save(time_source& time);

private:
    enum class knowledge : std::uint8_t { none, in_doubt, sure };
    [[nodiscard]] std::int64_t offset_ms(time_source& time) const;

    std::atomic<knowledge> knows_{knowledge::none};
    // These three are relative to the monotonic clock.
    std::atomic<std::int64_t> earliest_ms_{0};
    std::atomic<std::int64_t> latest_ms_{0};
    std::int64_t floor_ms_ = 0; // in doubt: a clock without a battery may be far before this

    std::string boot_;
    knowledge saved_as_ = knowledge::none;
    std::int64_t saved_offset_ms_ = 0;
    instant saved_at_;
};

} // namespace weft
