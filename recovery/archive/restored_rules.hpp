#pragma once
#include "recovery/archive/restore.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "recovery/disk/identity.hpp"

// The conflict rules of a restored directory.
namespace weft {

// The set in the archive's common area at that moment, whose time is `wall_ms` if that is not 0. Members of
// 0.5.0 archive stored rules, but note none. Empty if the common area cannot be read: a restore of other
// areas must not depend on it.
[[nodiscard]] stored_rules stored_rules_at(object_store& from, const wanted_moment& when,
                                           std::uint64_t wall_ms, std::uint64_t now_ms);
// Stores the set in a restored common area, by one change of the fresh id `by`.
[[nodiscard]] result<void> store_rules_in(state_image& common, identity& who, replica_id by,
                                          const stored_rules& set, std::uint64_t now_ms);
// Fills in the rules that the common area has, or else those of the note.
void report_rules(const keyspace& common, rule_note noted, restore_report& to);

// Applies one change of the fresh id `by`, whose operations `fill` adds.
[[nodiscard]] result<void> apply_first_change(state_image& image, replica_id by,
                                              const std::string& member, std::uint64_t now_ms,
                                              const std::function<void(run_encoder&)>& fill);

} // namespace weft
