#pragma once
#include <string_view>

namespace weft {

// In set_aside::refused, the reason begins so for a change that a device has given up and not tried again.
inline constexpr std::string_view given_up_mark = "given up";

} // namespace weft
