#pragma once
#include <string>
#include <string_view>
#include <vector>

// Text without case and accents: the one rule of folded orders and of searches, in collections and in SQL.
namespace weft {

// The text in lower case and without accents, so "Ölmühle" gives "olmuhle". Ligatures and wide forms become
// plain letters. Bytes that are not UTF-8 stay.
[[nodiscard]] std::string fold_text(std::string_view text);
// Appends fold_text(text).
void append_folded(std::string& to, std::string_view text);
// As fold_text(a).compare(fold_text(b)).
[[nodiscard]] int compare_folded(std::string_view a, std::string_view b);

// What somebody has typed into a search box.
class search_words {
public:
    // Spaces and punctuation divide the words.
    explicit search_words(std::string_view typed);

    // Without a word, every text matches.
    [[nodiscard]] bool empty() const { return words_.empty(); }
    // Whether each word begins a word of that folded text. In scripts without spaces it may be anywhere.
    [[nodiscard]] bool are_in(std::string_view folded) const;

private:
    std::vector<std::string> words_;
};

} // namespace weft
