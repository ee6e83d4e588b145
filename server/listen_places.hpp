#pragma once
#include <string>
#include <vector>

namespace weft {

enum class place_names : bool { left_out, looked_up };

// The URLs whose address this machine does not have now, so that nobody reaches the node there. Looking up a
// name takes at most a second. A name without a known address does not count as missing.
[[nodiscard]] std::vector<std::string> missing_places(const std::vector<std::string>& urls,
                                                      place_names with);

} // namespace weft
