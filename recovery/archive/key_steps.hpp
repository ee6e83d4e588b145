#pragma once
#include "replica/history/undo_plan.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace weft {

// The steps that revert one key, and how many of them are written.
class key_steps {
public:
    key_steps() = default;
    // Puts increments, insertions and the moment of expiry behind all else: they must not run twice.
    // Writes into an object go with the insertion that puts it back into its list.
    explicit key_steps(undo_plan plan) : plan_(std::move(plan)) {
        auto& all = plan_.steps;
        auto first = std::stable_partition(all.begin(), all.end(), [](const back_step& s) {
            bool expires = s.type.kind == type_kind::expiry && s.what == action::write;
            return !s.adds_up() && !expires && !s.needs_insertion;
        });
        repeatable_ = static_cast<std::size_t>(first - all.begin());
    }

    [[nodiscard]] bool is_done() const { return taken_ == plan_.steps.size(); }
    // The next steps, which must go into one change. The steps that must not run twice come all together,
    // so that they are in the same change as the note that the key is done.
    [[nodiscard]] std::span<const back_step> take() {
        std::size_t end = taken_ >= repeatable_ ? plan_.steps.size() : taken_ + 1;
        std::size_t first = std::exchange(taken_, end);
        return std::span<const back_step>(plan_.steps).subspan(first, end - first);
    }

private:
    undo_plan plan_;
    std::size_t repeatable_ = 0; // how many of the first steps may run twice
    std::size_t taken_ = 0;
};

} // namespace weft
