#include "node/guarded_words.hpp"

#include <CLI/CLI.hpp>

#include <string_view>

namespace weft {

namespace {

// The value of "--option=value", or the whole word.
std::size_t content_start(const std::string& word) {
    return word.starts_with("--") ? word.find('=') + 1 : 0;
}

} // namespace

std::string protected_word(std::string word) {
    std::size_t at = content_start(word);
    std::string_view content = std::string_view(word).substr(at);
    if ((content.starts_with('[') && content.ends_with(']')) || content == "++" ||
        content == "%%" || content.starts_with(word_guard))
        word.insert(at, 1, word_guard);
    return word;
}

std::string restored_word(std::string word) {
    std::size_t at = content_start(word);
    return word.erase(at, word[at] == word_guard ? 1 : 0);
}

void restore_words(CLI::App& of) {
    for (CLI::Option* one : of.get_options()) one->transform(restored_word);
    for (CLI::App* below : of.get_subcommands([](CLI::App*) { return true; }))
        restore_words(*below);
}

} // namespace weft
