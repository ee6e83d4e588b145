#pragma once
#include <string_view>
#include <vector>

// How texts are split for a comparison.
namespace weft {

// Splits a text into tokens: words, and single characters for all else. A number such as -1.5 or 12:30 is one
// word. Scripts without spaces, and runs of letters that are too long for a word, go by characters.
[[nodiscard]] std::vector<std::string_view> text_tokens(std::string_view text);

// False for white space and punctuation.
[[nodiscard]] bool is_word_token(std::string_view token);
[[nodiscard]] bool has_digit(std::string_view text);
// Whether the text is one character of a script without spaces, such as Chinese.
[[nodiscard]] bool is_unspaced(std::string_view text);
// Whether a sentence ends between these two tokens.
[[nodiscard]] bool is_sentence_break(std::string_view token, std::string_view next);

} // namespace weft
