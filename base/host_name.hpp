#pragma once
#include <string>

namespace weft {

// The name of this machine; empty if it has none.
[[nodiscard]] std::string host_name();

} // namespace weft
