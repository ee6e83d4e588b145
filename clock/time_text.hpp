#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace weft {

// Reads a time as people write it, in Unix milliseconds: "2026-11-22T22:40:11Z", "2026-11-22 22:40+01:00", or
// how long ago: "90s", "30m", "2h", "7d".
//
//   invalid_argument   the text is none of these. If only the UTC offset is missing, the message shows the
//                      time in UTC and in this machine's zone
[[nodiscard]] result<std::uint64_t> parse_time(std::string_view text, std::uint64_t now_ms);

// "2026-11-22T22:40:11Z"
[[nodiscard]] std::string time_text(std::uint64_t unix_ms);
// The same with the milliseconds, unless they are 0: "2026-11-22T22:40:11.250Z". Also before 1970.
[[nodiscard]] std::string exact_time_text(std::int64_t unix_ms);

} // namespace weft
