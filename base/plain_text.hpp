#pragma once
#include <algorithm>
#include <string>
#include <string_view>

// Small jobs on names and words. They know the letters of ASCII alone, whatever the locale is.
namespace weft {

[[nodiscard]] constexpr char small_letter(char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}
[[nodiscard]] inline std::string lower_case(std::string_view text) {
    std::string out(text);
    for (char& c : out) c = small_letter(c);
    return out;
}

// Without the characters of `blanks` at both ends.
[[nodiscard]] inline std::string_view trimmed(std::string_view text,
                                              std::string_view blanks = " \t\r\n") {
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    return text.substr(0, text.find_last_not_of(blanks) + 1);
}

// Without the byte-order mark that some editors put before UTF-8.
[[nodiscard]] constexpr std::string_view without_byte_order_mark(std::string_view text) {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    return text.substr(text.starts_with(mark) ? mark.size() : 0);
}

// Adds a name to a list for people, such as 'a', 'b'.
inline void add_quoted(std::string& list, std::string_view name) {
    list.append(list.empty() ? "'" : ", '").append(name).append("'");
}

} // namespace weft
