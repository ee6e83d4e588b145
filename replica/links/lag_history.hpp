#pragma once
#include "base/env.hpp"
#include "replica/types/status.hpp"

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

namespace weft {

// How far a peer was behind, over the last minute, hour and day.
//
//   shape      each span is cut in twelve slots; a slot counts how long each lag was seen
//   quantiles  lags from 16 ms on are put in classes, 16 to each doubling: at most 6 % too high
//   cost       add: O(1), where the lag hardly changes; a few hundred bytes for each span
class lag_history {
public:
    enum class span : std::uint8_t { minute, hour, day };

    // The lag at `now`. It counts for the time since the call before, at least for a second.
    void add(instant now, std::int64_t lag_ms);
    [[nodiscard]] lag_summary over(span which, instant now) const;

private:
    struct slot {
        std::int64_t number = -1; // counts slots from the clock's zero
        std::uint64_t seconds = 0;
        double sum = 0;
        double squares = 0;
        std::int64_t most = 0;
        std::vector<std::pair<std::uint16_t, std::uint32_t>> classes; // and seconds of each; sorted
    };
    static constexpr std::size_t slots = 12;
    struct ring {
        std::array<slot, slots + 1> all; // the newest is not full yet
    };

    std::vector<ring> spans_; // none before the first call
    instant added_;
};

// How fast a total grows, over the last seconds.
class growth {
public:
    void add(instant now, std::uint64_t total);
    [[nodiscard]] double per_s() const { return per_s_; }

private:
    instant at_{-1};
    std::uint64_t total_ = 0;
    double per_s_ = 0;
};

} // namespace weft
