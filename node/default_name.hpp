#pragma once
#include <string>

namespace weft {

// The name of a member without --name: made of the host's name and the directory's.
[[nodiscard]] std::string default_member_name(const std::string& dir);

} // namespace weft
