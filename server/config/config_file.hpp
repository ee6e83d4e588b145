#pragma once
#include "base/result.hpp"
#include "server/config/configuration.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Parses a node's configuration file. It is TOML, with the options of 'weft serve' by their names, and the
// rules for conflicts. See docs/commands.md, "Configuration file".
//
//   errors  invalid_argument names the file, the line, the problem and what is expected
//           not_found: no such file
[[nodiscard]] result<void> parse_config(std::string_view text, const std::string& file_name,
                                        configuration& into);
// Parses a file that has nothing but [[rule]] tables. They may name functions that this process does not
// have: `custom(NAME)` as a strategy, and `check = "NAME"`. Errors as above.
[[nodiscard]] result<rules> parse_rules_file(std::string_view text, const std::string& file_name);
[[nodiscard]] result<void> read_config_file(const std::string& file_name, configuration& into);
[[nodiscard]] result<std::string> read_config_text(const std::string& file_name);
// invalid_argument if the node may not listen where `args` says, or if an --http-name is not a valid name.
[[nodiscard]] result<void> check_places(const configuration& args);

// The part of a configuration that is for the servers.
[[nodiscard]] serve_options serve_options_of(const configuration& from);

// "commit", "interval" or "none"; nothing for another name.
[[nodiscard]] std::optional<sync_policy> parse_sync_policy(std::string_view name);

// The names of the options that differ between two configuration texts.
[[nodiscard]] result<std::vector<std::string>> changed_options(std::string_view before,
                                                               std::string_view now);

} // namespace weft
