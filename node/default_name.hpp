#pragma once
#include <string>

namespace weft {

// The name of a member without --name: made of the host's name and the directory's. Empty for the
// directory of a device, whose invitation names it.
[[nodiscard]] std::string default_member_name(const std::string& dir);

} // namespace weft
