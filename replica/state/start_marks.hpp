#pragma once
#include "replica/state/state_image.hpp"

#include <optional>
#include <string>
#include <vector>

// A directory that was put back begins its second history with a start of the process. So the first change
// after a start writes a *start mark*: a register below `starts_key` that nothing overwrites. A state whose
// version vector covers a mark, and that does not hold it, is of another history. That shows a fork when no
// log has the hashes any more. docs/internals/formats.md, "Start marks".
namespace weft {

// Of one replica id. A new mark then takes the place of the oldest.
inline constexpr std::size_t start_marks_max = 256;

struct start_mark {
    std::uint64_t counter = 0;
    hlc stamp;
    std::int64_t start = 0;

    bool operator==(const start_mark&) const = default;
};
// Oldest first.
[[nodiscard]] std::vector<start_mark> start_marks_of(const keyspace& state, replica_id origin);
// The fields of the mark that will be the operation `first`.
[[nodiscard]] std::vector<std::string> fields_of_start_mark(dot first);
// The fields of the oldest mark of that id, if the id has more than start_marks_max; else none.
[[nodiscard]] std::vector<std::string> fields_of_surplus_mark(const keyspace& state, replica_id of);
// Whether a mark of that id holds the number `start`.
[[nodiscard]] bool has_start_mark(const keyspace& state, replica_id of, std::int64_t start);
// The oldest mark in `other` that `state` lacks, though it has seen that id up to `seen` and cannot have
// dropped the mark for its age.
[[nodiscard]] std::optional<start_mark> first_missing_start_mark(const keyspace& state, dot seen,
                                                                 const keyspace& other);
// A replica id of which one state lacks a mark that its version vector covers.
[[nodiscard]] std::optional<replica_id> forked_by_start_marks(const state_image& a,
                                                              const state_image& b);

} // namespace weft
