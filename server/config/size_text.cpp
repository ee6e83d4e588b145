#include "server/config/size_text.hpp"

#include "base/plain_text.hpp"
#include "transport/limits.hpp"

#include <charconv>
#include <cmath>
#include <string>

namespace weft {

std::optional<std::uint64_t> read_size_bytes(std::string_view text) {
    text = trimmed(text, " \t");
    std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
    std::string unit = lower_case(trimmed(text.substr(digits.size()), " \t"));
    std::size_t power = unit.empty() ? 0 : std::string_view("bkmgtpe").find(unit[0]);
    std::string_view rest = std::string_view(unit).substr(unit.empty() ? 0 : 1);
    if (power == std::string_view::npos ||
        !(rest.empty() || (power > 0 && (rest == "b" || rest == "i" || rest == "ib"))))
        return std::nullopt;
    std::uint64_t whole = 0;
    const char* end = digits.data() + digits.size();
    if (auto read = std::from_chars(digits.data(), end, whole);
        read.ec == std::errc() && read.ptr == end)
        return whole <= UINT64_MAX >> (10 * power) ? std::optional(whole << (10 * power))
                                                   : std::nullopt;
    double number = 0;
    auto read = std::from_chars(digits.data(), end, number);
    number = std::ldexp(number, static_cast<int>(10 * power));
    if (read.ec != std::errc() || read.ptr != end || power == 0 || number >= 0x1p63)
        return std::nullopt;
    return static_cast<std::uint64_t>(number);
}

std::optional<std::uint64_t> read_rate_bytes_per_s(std::string_view text) {
    text = trimmed(text, " \t");
    if (text.ends_with("b/s")) return std::nullopt;
    if (text.ends_with("/s")) text.remove_suffix(2);
    auto rate = read_size_bytes(text);
    return rate == 0U || rate >= limits::rate_bytes_per_s_min ? rate : std::nullopt;
}

} // namespace weft
