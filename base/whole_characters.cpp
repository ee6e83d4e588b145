#include "base/whole_characters.hpp"

#include <utf8proc.h>

#include <array>
#include <iterator>

namespace weft {

utf8_character first_character(std::string_view text) {
    const auto* units = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
    if (*units < 0x80) return {*units, 1};
    utf8proc_int32_t code = 0;
    const auto size = utf8proc_iterate(units, std::ssize(text), &code);
    if (size < 0) return {*units, 0};
    return {static_cast<char32_t>(code), static_cast<std::size_t>(size)};
}

void append_utf8(std::string& out, char32_t code) {
    std::array<utf8proc_uint8_t, 4> units{};
    const auto size = utf8proc_encode_char(static_cast<utf8proc_int32_t>(code), units.data());
    out.append(reinterpret_cast<const char*>(units.data()), static_cast<std::size_t>(size));
}

} // namespace weft
