#pragma once
#include <string>
#include <string_view>

namespace weft {

// `text` on one line. Control characters, characters that turn the direction of writing, and bytes that are
// not UTF-8 are escaped: "\n", "\u001b", "\x9b". JSON that is on one line keeps its meaning.
[[nodiscard]] std::string one_line(std::string_view text);

} // namespace weft
