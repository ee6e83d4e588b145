#pragma once
#include "base/bytes.hpp"
#include "resolve/rules.hpp"

#include <map>
#include <string>

// Rules as bytes, with their functions by name: docs/internals/formats.md, "Stored rules".
namespace weft {

// The functions that a process has been given, by name.
class rule_functions {
public:
    // Takes those of these rules, in place of others with their names.
    void add(const rules& from);
    void add(std::span<const strategy> all);
    // An own strategy, or one that comes with weft. Else one that is marked as missing.
    [[nodiscard]] strategy strategy_named(const std::string& name) const;
    // An own check. Else one that accepts every value, and is marked as missing.
    [[nodiscard]] bound_check check_named(const std::string& name) const;

private:
    std::map<std::string, strategy> strategies_;
    std::map<std::string, bound_check> checks_;
};

// Without the revision.
[[nodiscard]] bytes encode_rules(const rules& all);
// The result has the version of the rules that were encoded, also if functions are missing.
//
//   errors  incompatible: a later release wrote them. bad_message: they are damaged. Those of rules::make
[[nodiscard]] result<rules> decode_rules(byte_view content, const rule_functions& known);

} // namespace weft
