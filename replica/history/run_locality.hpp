#pragma once
#include "replica/state/change.hpp"

#include <span>
#include <string_view>
#include <unordered_set>

namespace weft {

// Whether these operations come back to their keys so often that packing keys between them would cost many
// times as much as unpacking each key once.
[[nodiscard]] inline bool revisits_keys(std::span<const operation> all) {
    constexpr std::size_t cheap_visits = 16;
    if (all.size() <= cheap_visits) return false;
    std::unordered_set<std::string_view> keys;
    std::size_t visits = 0;
    for (std::size_t at = 0; at < all.size(); ++at) {
        if (at > 0 && all[at].path[0] == all[at - 1].path[0]) continue;
        ++visits;
        keys.insert(all[at].path[0]);
    }
    return visits > cheap_visits + (3 * keys.size());
}

} // namespace weft
