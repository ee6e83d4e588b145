#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace weft {

struct utf8_character {
    char32_t code = 0;
    std::size_t size = 0; // in bytes; 0: the text does not begin with valid UTF-8
};
[[nodiscard]] utf8_character first_character(std::string_view text); // `text` is not empty

// `text` on one line. Control characters, characters that turn the direction of writing, and bytes that are
// not UTF-8 are escaped: "\n", "\u001b", "\x9b". JSON that is on one line keeps its meaning.
[[nodiscard]] std::string one_line(std::string_view text);

} // namespace weft
