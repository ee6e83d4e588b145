#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <string_view>

namespace weft {

// A length of time as people type it: "30m", "1h 30m", "1.5 hours", "500ms"; a number alone counts seconds.
// invalid_argument unless it is from 1 ms to 1,000 years.
[[nodiscard]] result<std::int64_t> parse_duration_ms(std::string_view text);

} // namespace weft
