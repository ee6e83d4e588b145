#pragma once
#include <cstddef>
#include <cstdint>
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

// Appends the Unicode scalar value `code`.
inline void append_utf8(std::string& out, std::uint32_t code) {
    auto add = [&](std::uint32_t byte) { out += static_cast<char>(byte); };
    if (code < 0x80) {
        add(code);
    } else if (code < 0x800) {
        add(0xC0U | code >> 6U);
        add(0x80U | (code & 0x3FU));
    } else if (code < 0x10000) {
        add(0xE0U | code >> 12U);
        add(0x80U | (code >> 6U & 0x3FU));
        add(0x80U | (code & 0x3FU));
    } else {
        add(0xF0U | code >> 18U);
        add(0x80U | (code >> 12U & 0x3FU));
        add(0x80U | (code >> 6U & 0x3FU));
        add(0x80U | (code & 0x3FU));
    }
}

} // namespace weft
