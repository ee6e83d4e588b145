#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace weft {

// Whether a byte of UTF-8 is the first byte of its character.
[[nodiscard]] constexpr bool begins_character(char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U;
}

// The size in bytes of the UTF-8 character whose first byte is `lead`.
[[nodiscard]] constexpr std::size_t character_bytes(char lead) {
    auto bits = static_cast<unsigned char>(lead);
    return bits < 0x80 ? 1 : bits < 0xE0 ? 2 : bits < 0xF0 ? 3 : 4;
}

// Cuts a UTF-8 text to at most `bytes_max` bytes, between two characters.
[[nodiscard]] inline std::string_view whole_characters(std::string_view text,
                                                       std::size_t bytes_max) {
    if (text.size() <= bytes_max) return text;
    while (bytes_max > 0 && !begins_character(text[bytes_max])) --bytes_max;
    return text.substr(0, bytes_max);
}

// One character of a UTF-8 text.
struct utf8_character {
    char32_t code = 0;    // or the first byte, if `size` is 0
    std::size_t size = 0; // in bytes; 0: the text does not begin with valid UTF-8
};
[[nodiscard]] utf8_character first_character(std::string_view text); // `text` is not empty

// Appends the Unicode scalar value `code`.
void append_utf8(std::string& out, char32_t code);

} // namespace weft
