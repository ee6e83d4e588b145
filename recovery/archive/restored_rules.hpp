#pragma once
#include "recovery/archive/restore.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "recovery/disk/identity.hpp"

// The conflict rules of a restored directory.
namespace weft {

// For a common area that a restore has left empty: stores the set, by one change of the fresh id `by`.
[[nodiscard]] result<void> store_rules_in(state_image& common, identity& who, replica_id by,
                                          const stored_rules& set, std::uint64_t now_ms);
// Fills in the rules that the common area has, or else those of the note.
void report_rules(const keyspace& common, rule_note noted, restore_report& to);

// Applies one change of the fresh id `by`, whose operations `fill` adds.
[[nodiscard]] result<void> apply_first_change(state_image& image, replica_id by,
                                              const std::string& member, std::uint64_t now_ms,
                                              const std::function<void(run_encoder&)>& fill);

} // namespace weft
