#pragma once
#include <string_view>

namespace weft {

// In set_aside::refused, the reason begins so for a change that a device has given up and not tried again.
inline constexpr std::string_view given_up_mark = "given up";
// It begins so while nothing shows that no member has the change.
inline constexpr std::string_view doubted_mark = "given up. Another member may have it";
static_assert(doubted_mark.starts_with(given_up_mark));

} // namespace weft
