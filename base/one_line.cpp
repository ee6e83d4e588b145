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
