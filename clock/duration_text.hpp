#pragma once
#include <optional>
#include <string_view>

namespace weft {

// What read_duration_ms takes, for messages and help texts.
inline constexpr std::string_view duration_examples = "500ms, 90s, 30m, 1h30m, 7d or 2w";

// Reads a length of time as people write it, in milliseconds. A number alone means seconds.
[[nodiscard]] std::optional<double> read_duration_ms(std::string_view text);

} // namespace weft
