#pragma once
#include "base/check.hpp"
#include "replica/areas/area_frame.hpp"

#include <algorithm>

namespace weft {

// Knows whether the peer of one link has compared its areas with those here: see area_comparison.
class comparison_state {
public:
    // These give the question to send. The first one follows the last offer.
    [[nodiscard]] area_comparison ask_about_offers() { return {of_offers_ = ++asked_}; }
    [[nodiscard]] area_comparison ask() { return {++asked_}; }

    void on_answer(std::uint64_t number) { answered_ = std::clamp(number, answered_, asked_); }

    // Whether the offers are compared, and the question with that number is answered.
    [[nodiscard]] bool is_done(std::uint64_t number = 0) const {
        WEFT_CHECK(std::max({answered_, of_offers_, number}) <= asked_);
        return answered_ >= std::max(of_offers_, number);
    }

private:
    std::uint64_t asked_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t of_offers_ = 0;
};

} // namespace weft
