#pragma once
#include "topology/link_map.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Whether a member can stand between the two ends of a session.
enum class relay_kind : std::uint8_t {
    free,    // it can
    metered, // it can, but any way around it is better
    none,    // it cannot
};

// For each member that relays lead to from `self`, the first member on the best way. That way has the fewest
// metered relays, and then the fewest hops. All members rank alike, so each relay can choose the next.
[[nodiscard]] std::map<std::string, std::string>
first_relays(std::string_view self, const std::vector<mapped_link>& links,
             const std::function<relay_kind(std::string_view member)>& kind_of);

} // namespace weft
