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

// What a folded order compares: fold_text, with one kind of apostrophe, and with the marks of each letter in
// their canonical order. Unlike fold_text, it may improve from release to release, so do not store it.
[[nodiscard]] std::string fold_for_order(std::string_view text);
// As fold_for_order(a).compare(fold_for_order(b)).
[[nodiscard]] int compare_for_order(std::string_view a, std::string_view b);
// Appends what a search looks through: fold_text(text) and a space. If people also type the text in another
// way, that follows: "Xi’an №5" gives "xi’an no5 xian  no 5 ". Do not store it either.
void append_searchable(std::string& to, std::string_view text);

// What somebody has typed into a search box.
class search_words {
public:
    // Spaces and punctuation divide the words.
    explicit search_words(std::string_view typed);

    // Without a word, every text matches.
    [[nodiscard]] bool empty() const { return words_.empty(); }
    // Whether each word begins a word of that text, which append_searchable or fold_text has made. In scripts
    // without spaces it may be anywhere.
    [[nodiscard]] bool are_in(std::string_view folded) const;

private:
    std::vector<std::string> words_;
    std::vector<std::string> respelled_; // as in append_searchable; empty if they are the same
};

// The text in Unicode's form NFC. Empty if it is not UTF-8.
[[nodiscard]] std::string composed(std::string_view text);

} // namespace weft
