#pragma once
#include "node/command_options.hpp"

#include <string>

// CLI11 splits "[a,b]" where an option takes several values, and ends a command at "++". So such an argument
// is prefixed with an escape byte while CLI11 parses. The byte never occurs in UTF-8. An argument that begins
// with it gets a second one.
namespace weft {

inline constexpr char argument_escape = '\xFF';

std::string escape_argument(std::string arg);
std::string unescape_argument(std::string arg);
// Makes all options of `of` and its subcommands remove the escape byte.
void unescape_options(CLI::App& of);

} // namespace weft
