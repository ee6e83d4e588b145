#pragma once
#include "base/env.hpp"
#include "election/hard_state.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace weft {

// The order in which voters ask for votes once the leader is lost.
//
// Over a long distance several voters ask before any has an answer, and they would split the votes. So in the
// first round a voter gives way to an earlier one, and refuses a later one. After that round it does neither,
// because the earlier one may be unable to win.
class candidate_order {
public:
    // The successors, as the leader has named them.
    std::vector<voter_id> successors;

    // Whether `one` is to ask before `other`.
    [[nodiscard]] bool precedes(voter_id one, voter_id other) const {
        return std::pair(place_of(one), one) < std::pair(place_of(other), other);
    }
    // When `self` may ask, if the leader is lost at that time.
    [[nodiscard]] instant turn_of(voter_id self, instant lost) const {
        constexpr std::int64_t next_in_line_ms = 40;
        const instant at = lost.after_ms(place_of(self) * next_in_line_ms);
        return has_given_way_ ? std::max(at, *round_end_) : at;
    }

    // Begins the first round unless it has begun. False if it is over.
    bool enter_first_round(instant now, std::int64_t lasts_ms) {
        if (!round_end_) round_end_ = now.after_ms(lasts_ms);
        return now < *round_end_;
    }
    // In the first round: this voter does not ask until its end.
    void give_way() { has_given_way_ = true; }
    // A leader was heard, or a term has begun: the next round is the first.
    void reset() {
        round_end_.reset();
        has_given_way_ = false;
    }

private:
    [[nodiscard]] std::int64_t place_of(voter_id one) const {
        return std::ranges::find(successors, one) - successors.begin();
    }

    std::optional<instant> round_end_;
    bool has_given_way_ = false;
};

} // namespace weft
