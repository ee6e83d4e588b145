#pragma once
#include "recovery/stores/object_store.hpp"
#include "resolve/rules.hpp"

#include <cstdint>
#include <string>
#include <vector>

// The same data reads differently under other conflict rules. So a repository notes which rules its writers
// had, and a restore says so. docs/internals/formats.md, "Repository".
namespace weft {

// The rules that a member had from some time on.
struct rule_note {
    std::uint64_t version = 0;           // 0: there were none
    std::vector<std::string> rules = {}; // in words; empty if the note cannot be read
};
[[nodiscard]] rule_note note_of(const rules& all);

// Adds the note, unless the newest one has its version. A repository without a note has had no rules.
[[nodiscard]] result<void> put_rule_note(object_store& whole, const rule_note& note,
                                         std::uint64_t now_ms);
// The newest note up to that time.
[[nodiscard]] result<rule_note> rule_note_at(object_store& whole, std::uint64_t wall_ms);

} // namespace weft
