#pragma once
#include "base/result.hpp"

namespace weft {

// The code that to_string gives this name. bad_message for a name of a later release.
[[nodiscard]] inline errc errc_named(std::string_view name) {
    for (unsigned at = 0; to_string(static_cast<errc>(at)) != "unknown"; ++at) {
        if (to_string(static_cast<errc>(at)) == name) return static_cast<errc>(at);
    }
    return errc::bad_message;
}

} // namespace weft
