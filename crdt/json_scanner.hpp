#pragma once
#include "base/result.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// Scans JSON text (RFC 8259) in place, for code that must keep the text as it was written, or that lies below
// json/. To get a document of values, use parse_json in json/text.hpp.
namespace weft {

// The white space that may stand between the parts of JSON.
inline constexpr std::string_view json_blank = " \t\r\n";

// Checks that `text` is one array or object, and appends it without white space to `compact`. If `compact` is
// null, white space is an error. UTF-8 is not checked.
//
//   invalid_argument   the error names the byte
//   over_limit         it is nested more than limits::json_depth_max deep
[[nodiscard]] std::optional<error> check_json(std::string_view text, std::string* compact);
// The same with another bound on nesting.
[[nodiscard]] std::optional<error> check_json(std::string_view text, std::string* compact,
                                              std::size_t depth_max);

// Writes \ufffd for each escape of half a surrogate pair. JavaScript takes those, and check_json does not.
[[nodiscard]] std::string without_lone_surrogates(std::string text);

// The text that a string stands for. `content` lies between the quotes of a string that check_json accepted.
[[nodiscard]] std::string json_unescaped(std::string_view content);

// The position of the quote that closes a string. `at` is inside the string, and not inside an escape. If the
// string is not closed, this is text.size(), or one more if the text ends inside an escape. Checks nothing.
[[nodiscard]] inline std::size_t json_closing_quote(std::string_view text, std::size_t at) {
    while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2U : 1U;
    return at;
}

// Finds where one value ends, in text that may arrive in pieces. It follows strings and nesting, and checks
// nothing.
class json_end {
public:
    // Scans `text` from `at`. Returns the position after the value, or npos if the value goes on. Then call
    // it again with the bytes that follow.
    [[nodiscard]] std::size_t find(std::string_view text, std::size_t at);

private:
    std::size_t depth_ = 0;
    bool in_string_ = false;
    bool in_escape_ = false; // the last piece ended with a backslash inside a string
    bool in_scalar_ = false; // the value is a number, true, false or null
};

} // namespace weft
