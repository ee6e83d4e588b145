#pragma once
#include "base/result.hpp"

#include <string>

namespace weft {

// The error for a partial member that was asked to archive or to make backups. `what` names the request.
[[nodiscard]] error only_full_members(const std::string& member, const std::string& what);

} // namespace weft
