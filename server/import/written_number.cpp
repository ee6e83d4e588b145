#include "server/import/written_number.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

using std::string_view_literals::operator""sv;

// No-break, narrow no-break and thin.
constexpr std::array wide_blanks{"\xc2\xa0"sv, "\xe2\x80\xaf"sv, "\xe2\x80\x89"sv};
constexpr std::array currencies{"$"sv,   "€"sv,   "£"sv,   "¥"sv,   "₹"sv,   "₽"sv,
                                "₩"sv,   "₺"sv,   "₴"sv,   "EUR"sv, "USD"sv, "GBP"sv,
                                "CHF"sv, "JPY"sv, "CNY"sv, "INR"sv, "SEK"sv, "NOK"sv,
                                "DKK"sv, "PLN"sv, "CZK"sv, "CAD"sv, "AUD"sv, "BRL"sv};

bool take_front(std::string_view& text, std::string_view part) {
    if (!text.starts_with(part)) return false;
    text.remove_prefix(part.size());
    return true;
}
bool take_back(std::string_view& text, std::string_view part) {
    if (!text.ends_with(part)) return false;
    text.remove_suffix(part.size());
    return true;
}

void trim(std::string_view& text) {
    for (bool more = true; more;) {
        more = take_front(text, " ") || take_back(text, " ");
        for (std::string_view blank : wide_blanks)
            more = take_front(text, blank) || take_back(text, blank) || more;
    }
}

bool take_minus(std::string_view& text) { return take_front(text, "-") || take_front(text, "−"); }

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// What separates the thousands, if the text goes on with that.
std::string_view separator_at(std::string_view text, char decimal, bool by_blanks) {
    for (std::string_view one : wide_blanks) {
        if (text.starts_with(one)) return one;
    }
    if (text.starts_with("’")) return "’";
    if (text.starts_with('\'')) return "'";
    if (by_blanks && text.starts_with(' ')) return " ";
    std::string_view other = decimal == ',' ? "." : ",";
    return text.starts_with(other) ? other : std::string_view();
}

} // namespace

std::optional<std::string> written_number(std::string_view text, char decimal, bool by_blanks) {
    constexpr std::size_t bytes_max = 64;
    constexpr std::size_t digits_max = 18; // an integer of 64 bits holds that many
    if (text.size() > bytes_max || std::none_of(text.begin(), text.end(), is_digit))
        return std::nullopt;
    trim(text);
    int signs = 0;
    if (text.starts_with('(') && text.ends_with(')')) {
        text = text.substr(1, text.size() - 2);
        ++signs;
    }
    signs += take_minus(text) ? 1 : 0;
    for (std::string_view one : currencies) {
        if (!take_front(text, one) && !take_back(text, one)) continue;
        trim(text);
        break;
    }
    signs += take_minus(text) ? 1 : 0;
    signs += take_back(text, "-") ? 1 : 0;
    if (signs > 1) return std::nullopt;

    std::string whole;
    std::string_view separator;
    std::size_t group = 0; // digits since the last separator
    while (!text.empty() && text.front() != decimal) {
        if (is_digit(text.front())) {
            whole += text.front();
            text.remove_prefix(1);
            ++group;
            continue;
        }
        std::string_view here = separator_at(text, decimal, by_blanks);
        bool fits = !here.empty() && (separator.empty() ? group >= 1 && group <= 3
                                                        : here == separator && group == 3);
        if (!fits) return std::nullopt;
        separator = here;
        text.remove_prefix(here.size());
        group = 0;
    }
    bool grouped = !separator.empty();
    if (whole.empty() || whole.size() > digits_max || (grouped && group != 3) ||
        (whole.size() > 1 && whole.front() == '0'))
        return std::nullopt;
    std::string out = (signs > 0 ? "-" : "") + whole;
    if (text.empty()) return out;
    text.remove_prefix(1);
    if (text.empty() || !std::all_of(text.begin(), text.end(), is_digit)) return std::nullopt;
    return out.append(".").append(text);
}

} // namespace weft
