#include "crdt/json_array.hpp"

#include "base/check.hpp"

#include <charconv>
#include <limits>
#include <string>

namespace weft {
namespace {

void add_utf8(std::string& out, std::uint32_t code) {
    if (code < 0x80) {
        out += static_cast<char>(code);
        return;
    }
    int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    constexpr std::uint32_t first_bits[] = {0, 0xC0, 0xE0, 0xF0};
    out += static_cast<char>(first_bits[more] | (code >> (6 * more)));
    while (more-- > 0) out += static_cast<char>(0x80U | ((code >> (6 * more)) & 0x3FU));
}

std::uint32_t unit_in(std::string_view digits) {
    std::uint32_t unit = 0;
    digits = digits.substr(0, 4);
    std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
    return unit;
}

// The text between the quotes of a JSON string that is known to be well formed.
std::string unescaped(std::string_view text) {
    std::string out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '\\') {
            out += text[at];
            continue;
        }
        char what = text[++at];
        constexpr std::string_view names = "bfnrt";
        constexpr std::string_view meanings = "\b\f\n\r\t";
        std::size_t known = names.find(what);
        if (known != names.npos) {
            out += meanings[known];
        } else if (what != 'u') {
            out += what;
        } else {
            std::uint32_t code = unit_in(text.substr(at + 1));
            at += 4;
            if (code >= 0xD800 && code < 0xDC00) { // and the other half follows
                code = 0x10000 + ((code - 0xD800) << 10U) + (unit_in(text.substr(at + 3)) - 0xDC00);
                at += 6;
            }
            add_utf8(out, code);
        }
    }
    return out;
}

// JSON has no times, bytes, or infinite numbers. to_string writes them as an object with one field,
// {"time":5}. This gives the content of that field; nothing if the text is no such object.
std::optional<std::string_view> only_field(std::string_view text, std::string_view name) {
    std::string begins = "{\"" + std::string(name) + "\":";
    if (!text.starts_with(begins) || !text.ends_with('}')) return std::nullopt;
    return text.substr(begins.size(), text.size() - begins.size() - 1);
}

value number_in(std::string_view text) {
    const char* end = text.data() + text.size();
    std::int64_t whole = 0;
    if (auto read = std::from_chars(text.data(), text.data() + text.size(), whole);
        read.ec == std::errc() && read.ptr == end)
        return whole;
    std::uint64_t large = 0;
    if (auto read = std::from_chars(text.data(), text.data() + text.size(), large);
        read.ec == std::errc() && read.ptr == end)
        return large;
    double real = 0;
    std::from_chars(text.data(), text.data() + text.size(), real);
    return real;
}

value value_in(std::string_view text) {
    if (text == "null") return {};
    if (text == "true" || text == "false") return text == "true";
    if (text.front() == '"') return value(unescaped(text.substr(1, text.size() - 2)));
    if (text.front() != '[' && text.front() != '{') return number_in(text);
    if (auto time = only_field(text, "time")) {
        if (auto ms = number_in(*time).as_int()) return value::of_time_ms(*ms);
    }
    if (auto digits = only_field(text, "bytes"); digits && digits->starts_with('"')) {
        if (auto data = parse_hex_bytes(digits->substr(1, digits->size() - 2)))
            return value::of_bytes(*data);
    }
    if (auto name = only_field(text, "real")) {
        if (*name == "\"nan\"") return std::numeric_limits<double>::quiet_NaN();
        if (*name == "\"inf\"") return std::numeric_limits<double>::infinity();
        if (*name == "\"-inf\"") return -std::numeric_limits<double>::infinity();
    }
    auto kept = value::of_json(text);
    WEFT_CHECK(kept.has_value()); // it is a part of JSON that was checked
    return std::move(*kept);
}

} // namespace

value json_array_of(std::span<const value> elements) {
    std::string text = "[";
    for (const value& one : elements) text += (text.size() > 1 ? "," : "") + to_string(one);
    auto made = value::of_json(text + "]");
    // Text that is no UTF-8, and arrays that are nested too deep, are refused where they are written.
    return made ? std::move(*made) : value(text + "]");
}

std::optional<std::vector<value>> elements_of_json(const value& array) {
    auto text = array.as_json();
    if (!text || text->front() != '[') return std::nullopt;
    std::vector<value> out;
    std::size_t depth = 0;
    std::size_t begin = 1;
    for (std::size_t at = 1; at < text->size(); ++at) {
        char c = (*text)[at];
        if (c == '"') {
            while ((*text)[++at] != '"') at += (*text)[at] == '\\' ? 1 : 0;
            continue;
        }
        bool last = at + 1 == text->size();
        if (depth == 0 && (c == ',' || last)) {
            if (at > begin) out.push_back(value_in(text->substr(begin, at - begin)));
            begin = at + 1;
        } else if (c == '[' || c == '{') {
            ++depth;
        } else if (c == ']' || c == '}') {
            --depth;
        }
    }
    return out;
}

value json_array_of_vector(const std::vector<value>& elements) {
    return json_array_of(std::span<const value>(elements));
}

} // namespace weft
