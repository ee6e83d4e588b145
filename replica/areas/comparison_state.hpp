#pragma once
#include "base/check.hpp"
#include "base/env.hpp"
#include "replica/areas/area_frame.hpp"

#include <algorithm>
#include <optional>

namespace weft {

// Knows whether the peer of one link has compared its areas with those here: see area_comparison.
class comparison_state {
public:
    // Releases up to 0.5.0 do not answer. Such a peer is done once it has opened no channel for that long.
    void go_by_silence(std::int64_t silence_ms) { silence_ms_ = silence_ms; }

    // These give the question to send, if the peer takes one. The first one follows the last offer.
    [[nodiscard]] std::optional<area_comparison> ask_about_offers(instant now) {
        if (silence_ms_) silent_at_ = now.after_ms(*silence_ms_);
        const auto out = ask();
        of_offers_ = asked_;
        return out;
    }
    [[nodiscard]] std::optional<area_comparison> ask() {
        return silence_ms_ ? std::nullopt : std::optional(area_comparison{++asked_});
    }

    void on_answer(std::uint64_t number) { answered_ = std::clamp(number, answered_, asked_); }
    void on_channel_opened(instant now) {
        if (silence_ms_ && now < silent_at_) silent_at_ = now.after_ms(*silence_ms_);
    }

    // Whether the offers are compared, and the question with that number is answered.
    [[nodiscard]] bool is_done(instant now, std::uint64_t number = 0) const {
        WEFT_CHECK(std::max({answered_, of_offers_, number}) <= asked_);
        return answered_ >= std::max(of_offers_, number) && now >= silent_at_;
    }

private:
    std::uint64_t asked_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t of_offers_ = 0;
    std::optional<std::int64_t> silence_ms_;
    instant silent_at_{INT64_MIN};
};

} // namespace weft
