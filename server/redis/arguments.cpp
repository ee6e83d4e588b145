#include "server/redis/arguments.hpp"

#include "base/reserved_key.hpp"
#include "base/system/c_locale.hpp"
#include "base/whole_characters.hpp"
#include "server/redis/bounds.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdlib>

namespace weft {
namespace {

constexpr char escape_sign = '\x7F';
constexpr std::string_view hex_digits = "0123456789ABCDEF";

void append_escaped(std::string& to, std::string_view raw) {
    while (!raw.empty()) {
        std::size_t size = raw[0] == escape_sign ? 0 : first_character(raw).size;
        if (size > 0 && is_utf8(raw.substr(0, size))) {
            to += raw.substr(0, size);
        } else {
            auto byte = static_cast<unsigned char>(raw[0]);
            to += {escape_sign, hex_digits[byte >> 4U], hex_digits[byte & 15U]};
            size = 1;
        }
        raw.remove_prefix(size);
    }
}

template <class Real>
std::optional<Real> real_by(std::string_view arg, Real (*parse)(const char*, char**)) {
    constexpr std::size_t digits_max = 5'000;
    if (arg.empty() || arg.size() > digits_max || arg[0] <= ' ') return std::nullopt;
    std::string text(arg);
    const c_locale with_point;
    char* end = nullptr;
    errno = 0;
    Real out = parse(text.c_str(), &end);
    bool is_lost = errno == ERANGE && (std::isinf(out) || out == 0);
    if (end != text.c_str() + text.size() || is_lost || std::isnan(out)) return std::nullopt;
    return out;
}

// Whether `c` is in the class that begins at `at`, behind its '['. `at` moves behind the class.
bool is_in_class(std::string_view pattern, std::size_t& at, char c) {
    bool is_opposite = at < pattern.size() && pattern[at] == '^';
    bool found = false;
    for (at += is_opposite ? 1 : 0; at < pattern.size() && pattern[at] != ']'; ++at) {
        if (pattern[at] == '\\' && at + 1 < pattern.size()) {
            found = pattern[++at] == c || found;
        } else if (at + 2 < pattern.size() && pattern[at + 1] == '-') {
            auto [low, high] = std::minmax(
                {static_cast<signed char>(pattern[at]), static_cast<signed char>(pattern[at + 2])});
            found = found ||
                    (static_cast<signed char>(c) >= low && static_cast<signed char>(c) <= high);
            at += 2;
        } else {
            found = found || pattern[at] == c;
        }
    }
    at = std::min(at + 1, pattern.size());
    return found != is_opposite;
}

// The same for any part of a pattern but a star.
bool matches_one(std::string_view pattern, std::size_t& at, char c) {
    char sign = pattern[at++];
    if (sign == '[') return is_in_class(pattern, at, c);
    if (sign == '\\' && at < pattern.size()) return pattern[at++] == c;
    return sign == '?' || sign == c;
}

} // namespace

bool is_plain_text(std::string_view raw) { return is_utf8(raw) && !raw.contains(escape_sign); }

std::string_view escaped(std::string_view raw, std::string& store) {
    if (is_plain_text(raw)) return raw;
    store.clear();
    append_escaped(store, raw);
    return store;
}

std::string_view escaped_name(std::string_view raw, std::string& store) {
    if (!raw.empty() && !is_reserved(raw)) return escaped(raw, store);
    store = escape_sign;
    if (raw.empty()) return store;
    store += "00";
    append_escaped(store, raw.substr(1));
    return store;
}

std::string_view unescaped(std::string_view name, std::string& store) {
    if (name.find(escape_sign) == name.npos) return name;
    store.clear();
    if (name.size() == 1) return store;
    for (std::size_t at = 0; at < name.size(); ++at) {
        bool is_escape = name[at] == escape_sign && at + 2 < name.size();
        std::size_t high = is_escape ? hex_digits.find(name[at + 1]) : name.npos;
        std::size_t low = is_escape ? hex_digits.find(name[at + 2]) : name.npos;
        bool is_byte = high != name.npos && low != name.npos;
        store += is_byte ? static_cast<char>(high << 4U | low) : name[at];
        at += is_byte ? 2 : 0;
    }
    return store;
}

value value_for(std::string_view raw) {
    if (auto whole = integer_in(raw)) return *whole;
    return value::lent(is_utf8(raw) ? value_kind::text : value_kind::binary, as_bytes(raw));
}

std::string_view bytes_of(const value& content, std::string& store) {
    if (auto text = content.as_text()) return *text;
    if (auto data = content.as_binary()) return as_text(*data);
    if (auto text = content.as_json()) return *text;
    if (auto whole = content.as_int()) return store = std::to_string(*whole);
    if (auto moment = content.as_time_ms()) return store = std::to_string(*moment);
    if (content.kind() != value_kind::real) return store = to_string(content);
    std::array<char, 400> digits{}; // Redis writes no exponent
    auto written = std::to_chars(digits.begin(), digits.end(),
                                 content.as_double().value_or(0) + 0.0, std::chars_format::fixed);
    return store.assign(digits.begin(), written.ptr);
}

std::optional<std::int64_t> integer_in(std::string_view arg) {
    std::size_t first = arg.starts_with('-') ? 1 : 0;
    if (arg.size() == first || arg[first] < '0' || arg[first] > '9') return std::nullopt;
    if (arg[first] == '0' && arg.size() > 1) return std::nullopt;
    std::int64_t out = 0;
    auto read = std::from_chars(arg.data(), arg.data() + arg.size(), out);
    if (read.ec != std::errc() || read.ptr != arg.data() + arg.size()) return std::nullopt;
    return out;
}

std::optional<long double> long_real_in(std::string_view arg) { return real_by(arg, std::strtold); }

std::optional<double> real_in(std::string_view arg) {
    if (auto whole = integer_in(arg)) return static_cast<double>(*whole);
    return real_by(arg, std::strtod);
}

std::optional<int> database_in(std::string_view arg) {
    auto number = integer_in(arg);
    if (!number || *number < 0 || *number >= redis_bounds::databases) return std::nullopt;
    return static_cast<int>(*number);
}

bool is_keyword(std::string_view arg, std::string_view lower) {
    return std::ranges::equal(arg, lower, [](char a, char b) { return small_letter(a) == b; });
}

// After a mismatch the newest star takes one more byte.
bool matches_pattern(std::string_view pattern, std::string_view text) {
    std::size_t at = 0;
    std::size_t behind_star = pattern.npos;
    std::size_t star_ends = 0; // in the text
    for (std::size_t in = 0; in < text.size();) {
        if (at < pattern.size() && pattern[at] == '*') {
            behind_star = ++at;
            star_ends = in;
            if (at == pattern.size()) return true;
        } else if (at < pattern.size() && matches_one(pattern, at, text[in])) {
            ++in;
        } else if (behind_star == pattern.npos) {
            return false;
        } else {
            at = behind_star;
            in = ++star_ends;
        }
    }
    return pattern.find_first_not_of('*', at) == pattern.npos;
}

std::string_view beginning_of_pattern(std::string_view pattern) {
    auto is_plain = [](char c) {
        auto byte = static_cast<unsigned char>(c);
        return byte > 0 && byte < 0x7F &&
               std::string_view("*?[\\").find(c) == std::string_view::npos;
    };
    return {pattern.begin(), std::ranges::find_if_not(pattern, is_plain)};
}

} // namespace weft
