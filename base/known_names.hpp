#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The name in `known` that `typed` was probably meant to be; empty if none is near. A near name differs in
// one character, or in up to a third of them. Two neighbours that changed places count as one.
[[nodiscard]] std::string_view nearest(std::string_view typed,
                                       const std::vector<std::string_view>& known);

// "no parameter 'akc'; did you mean 'ack'? There are: ack, timeout_ms"
[[nodiscard]] std::string unknown_name(std::string_view what, std::string_view typed,
                                       const std::vector<std::string_view>& known);

} // namespace weft
