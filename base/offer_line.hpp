#pragma once
#include <string_view>

namespace weft {

// Writes a line and a newline to a descriptor, for logs of events, which must not stop the program. It never
// waits, never fails and raises no SIGPIPE. Lines for which a slow reader leaves no room are dropped. Their
// number is written before the next line that fits.
void offer_line(int to, std::string_view line);

} // namespace weft
