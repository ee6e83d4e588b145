#include "base/one_line.hpp"

#include "base/bytes.hpp"
#include "base/whole_characters.hpp"

#include <algorithm>

namespace weft {
namespace {

bool controls_display(char32_t c) {
    return c < 0x20 || (c >= 0x7F && c < 0xA0) || c == 0x61C || c == 0x200E || c == 0x200F ||
           (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
}

} // namespace

utf8_character first_character(std::string_view text) {
    auto lead = static_cast<unsigned char>(text.front());
    std::size_t size = character_bytes(text.front());
    if (!is_utf8(text.substr(0, size))) return {lead, 0};
    char32_t code = size == 1 ? lead : lead & (0x7FU >> size);
    for (char next : text.substr(1, size - 1))
        code = code << 6U | (static_cast<unsigned char>(next) & 0x3FU);
    return {code, size};
}

std::string one_line(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        utf8_character c = first_character(text);
        std::size_t size = std::max<std::size_t>(c.size, 1);
        if (c.size > 0 && !controls_display(c.code)) {
            out += text.substr(0, size);
        } else if (c.code == '\n' || c.code == '\t' || c.code == '\r') {
            out += c.code == '\n' ? "\\n" : c.code == '\t' ? "\\t" : "\\r";
        } else {
            std::string digits = to_hex(std::uint64_t{c.code});
            out += c.size == 0 ? "\\x" + digits.substr(14) : "\\u" + digits.substr(12);
        }
        text.remove_prefix(size);
    }
    return out;
}

} // namespace weft
