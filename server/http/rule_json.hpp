#pragma once
#include "resolve/rules.hpp"

#include <boost/json/value.hpp>

#include <string_view>

// Conflict rules as JSON. The names are those of the [[rule]] tables of a file: docs/http.md.
namespace weft {

// As parse_resolver. A function of an application is written as custom(NAME), so that a misspelled strategy
// is not taken for one. It is marked as missing unless `known` has it.
[[nodiscard]] result<resolver> parse_with_customs(std::string_view text,
                                                  std::span<const strategy> known = {});

// An array with an object for each rule.
[[nodiscard]] boost::json::value settings_of(const rules& all);
// invalid_argument names the rule by its number, from 1.
[[nodiscard]] result<rules> rules_from_settings(const boost::json::value& all);

} // namespace weft
