#pragma once
#include "base/check.hpp"
#include "base/env.hpp"

#include <algorithm>
#include <optional>

namespace weft {

// When a search may repeat its question. RFC 6762, 5.2: each pause is at least twice the one before, up to an
// hour, but records that were heard are asked for again before their 120 s end. No I/O.
class question_pace {
public:
    // Called at each dial. After a long time without one, a new search begins.
    [[nodiscard]] bool is_due(instant now) {
        if (now.ms_since(std::exchange(wanted_, now)) > search_ends_ms) asked_.reset();
        return !asked_ || now.ms_since(*asked_) >=
                              (is_answered_ ? std::min(pause_ms_, refresh_ms) : pause_ms_);
    }
    void on_asked(instant now) {
        WEFT_CHECK(now == wanted_);
        pause_ms_ = std::clamp(2 * now.ms_since(asked_.value_or(now)), pause_ms_min, pause_ms_max);
        asked_ = now;
        is_answered_ = false;
    }
    void on_answered() { is_answered_ = true; }
    // Answers since then are the newest that there are.
    [[nodiscard]] instant last_asked(instant now) const { return asked_.value_or(now); }

private:
    static constexpr std::int64_t pause_ms_min = 1'000;
    static constexpr std::int64_t pause_ms_max = 3'600'000;
    static constexpr std::int64_t refresh_ms = 100'000;
    static constexpr std::int64_t search_ends_ms = 600'000;

    instant wanted_;
    std::optional<instant> asked_;
    std::int64_t pause_ms_ = pause_ms_min;
    bool is_answered_ = false;
};

} // namespace weft
