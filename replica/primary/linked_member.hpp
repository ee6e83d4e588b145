#pragma once
#include "base/ids.hpp"
#include "clock/version_vector.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace weft {

// A member with an open link, or a voter with a detour, for the election of a primary.
struct linked_member {
    session_id session{};
    std::string name;
    bool elects = false;    // false on a device, which takes no part
    bool caught_up = false; // each side has all that the other had when they met
    std::int64_t lag_ms = 0;
    version_vector applied; // as it confirmed
    std::string via = {};   // the first relay of its detour
    // A detour that the link has replaced. The other side may use it until it has noticed that.
    std::optional<session_id> replaced = {};
};

} // namespace weft
