#pragma once
#include "find/live_change.hpp"
#include "replica/state/field_index.hpp"
#include "replica/types/state_digest.hpp"

#include <vector>

namespace weft {

// An object of a live result.
struct shown_row {
    ranked_key place;
    state_digest content;
};
using shown_rows = std::vector<shown_row>; // in the order of rank_less

// Differs when readers see other content in the map `key`, which must exist. O(size of the map).
[[nodiscard]] state_digest content_digest(const frozen_state& state, std::string_view key);

// The steps that turn `before` into `now`: first the removals, then the rest from the top. Their `object` is
// not set.
//
//   cost    O(n + d log n) for n rows and d differences
[[nodiscard]] std::vector<live_change> differences(const shown_rows& before, const shown_rows& now);

} // namespace weft
