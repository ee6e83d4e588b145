#include "crdt/json_array.hpp"

#include "base/check.hpp"
#include "crdt/json_scanner.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <limits>
#include <string>

namespace weft {
namespace {

// JSON has no times, bytes, or infinite numbers. to_string writes them as an object with one field,
// {"time":5}. This gives the content of that field; nothing if the text is no such object.
std::optional<std::string_view> only_field(std::string_view text, std::string_view name) {
    std::string begins = "{\"" + std::string(name) + "\":";
    if (!text.starts_with(begins) || !text.ends_with('}')) return std::nullopt;
    return text.substr(begins.size(), text.size() - begins.size() - 1);
}

// What IEEE 754 rounds a number to that no double can hold: an infinity or a zero. The standard libraries
// differ in what from_chars gives for it, and strtod depends on the locale.
double beyond_doubles(std::string_view number) {
    const std::string_view digits = number.substr(0, number.find_first_of("eE"));
    const std::string exponent(number.substr(std::min(digits.size() + 1, number.size())));
    const auto point = static_cast<long long>(std::min(digits.find('.'), digits.size()));
    const auto first = static_cast<long long>(digits.find_first_of("123456789"));
    const bool is_huge = std::strtoll(exponent.c_str(), nullptr, 10) > first - point;
    const double size = is_huge ? std::numeric_limits<double>::infinity() : 0.0;
    return number.starts_with('-') ? -size : size;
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
    const auto read = std::from_chars(text.data(), text.data() + text.size(), real);
    return read.ec == std::errc::result_out_of_range ? beyond_doubles(text) : real;
}

value value_in(std::string_view text) {
    if (text == "null") return {};
    if (text == "true" || text == "false") return text == "true";
    if (text.front() == '"') return value(json_unescaped(text.substr(1, text.size() - 2)));
    if (text.front() != '[' && text.front() != '{') return number_in(text);
    auto kept = value::of_json(text);
    WEFT_CHECK(kept.has_value()); // it is a part of JSON that was checked
    return std::move(*kept);
}

} // namespace

value untagged(const value& literal) {
    const std::string_view text = literal.as_json().value_or("");
    if (!text.starts_with('{')) return literal;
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
    return literal;
}

value json_array_of(std::span<const value> elements) {
    std::string text = "[";
    for (const value& one : elements) text += (text.size() > 1 ? "," : "") + to_string(one);
    auto made = value::of_json(text + "]");
    // Text that is no UTF-8, and arrays that are nested too deep, are refused where they are written.
    return made ? std::move(*made) : value(text + "]");
}

std::optional<std::vector<value>> literal_elements_of_json(const value& array) {
    auto text = array.as_json();
    if (!text || text->front() != '[') return std::nullopt;
    std::vector<value> out;
    // The text is compact, so one comma or the closing bracket follows each element.
    for (std::size_t at = 1; at + 1 < text->size();) {
        std::size_t end = json_end().find(*text, at);
        WEFT_CHECK(end != std::string_view::npos);
        out.push_back(value_in(text->substr(at, end - at)));
        at = end + 1;
    }
    return out;
}

std::optional<std::vector<std::pair<std::string, value>>>
literal_fields_of_json(const value& object) {
    auto text = object.as_json();
    if (!text || text->front() != '{') return std::nullopt;
    std::vector<std::pair<std::string, value>> out;
    for (std::size_t at = 1; at + 1 < text->size();) {
        std::size_t quote = json_closing_quote(*text, at + 1);
        std::size_t end = json_end().find(*text, quote + 2);
        WEFT_CHECK(end != std::string_view::npos);
        out.emplace_back(json_unescaped(text->substr(at + 1, quote - at - 1)),
                         value_in(text->substr(quote + 2, end - quote - 2)));
        at = end + 1;
    }
    return out;
}

std::optional<std::vector<value>> elements_of_json(const value& array) {
    auto out = literal_elements_of_json(array);
    if (!out) return out;
    for (value& one : *out) {
        if (one.as_json()) one = untagged(one);
    }
    return out;
}

std::optional<std::vector<std::pair<std::string, value>>> fields_of_json(const value& object) {
    auto out = literal_fields_of_json(object);
    if (!out) return out;
    for (auto& [name, one] : *out) {
        if (one.as_json()) one = untagged(one);
    }
    return out;
}

value json_array_of_vector(const std::vector<value>& elements) {
    return json_array_of(std::span<const value>(elements));
}

} // namespace weft
