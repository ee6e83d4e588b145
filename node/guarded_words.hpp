#pragma once
#include "node/command_words.hpp"

#include <string>

// CLI11 takes "[a,b]" apart where an option takes several words, and ends a command at "++". So such a word
// gets a guard in front while CLI11 sorts the words. No UTF-8 has that byte; a word that has it gets a second
// one.
namespace weft {

inline constexpr char word_guard = '\xFF';

std::string protected_word(std::string word);
std::string restored_word(std::string word);
// Makes all options of `of` and its subcommands take the guard off.
void restore_words(CLI::App& of);

} // namespace weft
