#include "clock/duration_text.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <string>

namespace weft {
namespace {

constexpr double day_ms = 86'400'000;

// 0 if the word is no unit. A capital M is none, because it may mean months.
double unit_ms(std::string word) {
    if (word == "M") return 0;
    word = lower_case(word);
    if (word.size() > 2 && word.ends_with('s')) word.pop_back();
    struct unit {
        std::array<std::string_view, 3> names;
        double ms;
    };
    constexpr std::array units = {
        unit{{"ms", "msec", "millisecond"}, 1}, unit{{"s", "sec", "second"}, 1'000},
        unit{{"m", "min", "minute"}, 60'000},   unit{{"h", "hr", "hour"}, 3'600'000},
        unit{{"d", "d", "day"}, day_ms},        unit{{"w", "wk", "week"}, 7 * day_ms}};
    for (const unit& one : units) {
        if (std::ranges::find(one.names, word) != one.names.end()) return one.ms;
    }
    return 0;
}

} // namespace

std::optional<double> read_duration_ms(std::string_view text) {
    std::string_view rest = text;
    auto take_while = [&](auto fits) {
        auto size = static_cast<std::size_t>(std::ranges::find_if_not(rest, fits) - rest.begin());
        std::string_view taken = rest.substr(0, size);
        rest.remove_prefix(size);
        return taken;
    };
    auto blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
    double sum_ms = 0;
    bool first = true;
    do {
        take_while(blank);
        std::string_view digits =
            take_while([](char c) { return (c >= '0' && c <= '9') || c == '.'; });
        take_while(blank);
        std::string_view word =
            take_while([](char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; });
        take_while(blank);
        double number = 0;
        auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number);
        double each_ms = word.empty() && first && rest.empty() ? 1'000 : unit_ms(std::string(word));
        if (read.ec != std::errc() || read.ptr != digits.data() + digits.size() || each_ms == 0)
            return std::nullopt;
        sum_ms += number * each_ms;
        first = false;
    } while (!rest.empty());
    return sum_ms;
}

} // namespace weft
