#pragma once
#include "clock/version_vector.hpp"
#include "replica/member/engine_port.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What the cluster knows of a revert in progress. The record is replicated under a reserved key, so only one
// revert runs at a time. Each change of the revert updates it, so an interrupted revert goes on where it
// stopped. Release 0.1.0 does not know `deleted`, `since`, `undone` and `skips`. If they are set, it reads an
// empty `to`, and so does not resume the revert.
struct revert_record {
    std::string member; // that does it
    version_vector to;
    version_vector begun; // what was seen when it began: later changes stay
    std::vector<std::string> keys;
    std::vector<std::string> prefixes;
    bool all = false;
    bool deleted = false; // only what was deleted comes back
    version_vector since; // changes after it stay; empty: those after `begun`
    dot undone = {};      // the last operation of the one change that is undone; else none
    bool skips = false;   // what cannot go back
    std::string done;     // the last key that was handled; empty: none yet
};

[[nodiscard]] std::optional<revert_record> read_revert_record(const keyspace& state);
// The fields below archive_key that hold the record and its progress.
inline constexpr std::array<std::string_view, 2> revert_fields = {"revert", "reverted"};
// Decodes the content of the first of these fields.
[[nodiscard]] std::optional<revert_record> decode_revert_record(byte_view content);

// These four write into the open change.
[[nodiscard]] result<void> write_revert_record(locked_state& locked, const revert_record& what);
[[nodiscard]] result<void> write_revert_progress(locked_state& locked, const std::string& done);
// For concurrent_reverts: `key` is the first that this revert counts in. Empty: earlier ones are forgotten.
[[nodiscard]] result<void> write_counting_revert(locked_state& locked, const std::string& key);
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

} // namespace weft
