#pragma once
#include "base/result.hpp"

#include <string>

namespace weft {

// A member's refusal of a detour into an area that has stopped there. Unlike other errors with its code, it
// shows that the member runs.
[[nodiscard]] inline error stopped_at(const std::string& member, const std::string& why) {
    return {errc::unreachable, "at '" + member + "', " + why};
}
// Whether the error is such a refusal.
[[nodiscard]] inline bool has_stopped_at(const std::string& member, const error& why) {
    return why.detail.starts_with(stopped_at(member, "").detail);
}

} // namespace weft
