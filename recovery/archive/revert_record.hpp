#pragma once
#include "clock/version_vector.hpp"
#include "replica/history/reverts.hpp"
#include "replica/member/engine_port.hpp"

#include <string>

namespace weft {

// These write into the open change.
[[nodiscard]] result<void> write_revert_record(locked_state& locked, const revert_record& what);
[[nodiscard]] result<void> write_revert_progress(locked_state& locked, const std::string& done);
// For concurrent_reverts: `key` is the first that this revert counts in. Empty: earlier ones are forgotten.
[[nodiscard]] result<void> write_counting_revert(locked_state& locked, const std::string& key);
[[nodiscard]] result<void> write_revert_window(locked_state& locked, const revert_record& of);
[[nodiscard]] result<void> remove_revert_record(locked_state& locked);
// The same as a change of its own.
[[nodiscard]] result<void> forget_revert_record(locked_state& locked);

// How far a revert had come when a change began.
struct revert_progress {
    version_vector to; // as in revert_record
    std::string completed;
    std::uint64_t keys_begun = 0;
    std::uint64_t kept = 0;
};
// An error if the revert of that record must stop. `planned_by` are the rules by which it has compared.
[[nodiscard]] result<void> check_may_go_on(const locked_state& locked, const revert_record& own,
                                           const rules& planned_by);
// The same before its first step that adds up. It must also know each other revert with such steps.
[[nodiscard]] result<void> check_only_revert(const locked_state& locked, const revert_record& own,
                                             const rules& planned_by);
// An error if the revert of another member than `removed_member` is under way.
[[nodiscard]] result<void> check_no_other_revert(const locked_state& locked,
                                                 const std::string& removed_member);

} // namespace weft
