#include "base/whole_characters.hpp"

#include <utf8proc.h>

#include <array>
#include <iterator>

namespace weft {

utf8_character first_character(std::string_view text) {
    const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
    if (*bytes < 0x80) return {*bytes, 1};
    utf8proc_int32_t code = 0;
    const auto size = utf8proc_iterate(bytes, std::ssize(text), &code);
    if (size < 0) return {*bytes, 0};
    return {static_cast<char32_t>(code), static_cast<std::size_t>(size)};
}

void append_utf8(std::string& out, char32_t code) {
    std::array<utf8proc_uint8_t, 4> bytes{};
    const auto size = utf8proc_encode_char(static_cast<utf8proc_int32_t>(code), bytes.data());
    out.append(reinterpret_cast<const char*>(bytes.data()), static_cast<std::size_t>(size));
}

} // namespace weft
