#pragma once
#include "replica/state/keyspace.hpp"

#include <span>
#include <string_view>

// An edit that is concurrent with the removal of a plain map brings the map back, with only the edited
// fields. So the writer who empties an optional struct leaves marks in the removed map: below
// `emptied_field`, one kept remove for each field that every value of the struct has. Readers see no kept
// removes, also those of 0.6.0. The map is withdrawn while it lacks a marked field.
//
// A struct reads a withdrawn map as absent, and a member that gets a concurrent edit of it removes that
// fragment. Any other local write below the map removes the marks first.
namespace weft {

inline constexpr std::string_view emptied_field = "_weft_emptied";

// The marks of a map, which may be null. Null if it has none.
[[nodiscard]] const object* marks_of_emptied(const object* map);
// Whether the map, which may be null, has marks, and lacks a field that they name.
[[nodiscard]] bool is_withdrawn(const object* map);
// The same for a field of any type.
[[nodiscard]] bool is_withdrawn(const field_view& field);
// How many names of `path` lead to the next map with marks, beyond the first `after` names. 0 if no such
// map lies above the object at `path`.
[[nodiscard]] std::size_t
next_emptied(const keyspace& state, std::span<const std::string_view> path, std::size_t after = 1);
// Whether the path leads to marks, or into them.
[[nodiscard]] bool is_in_marks(std::span<const std::string_view> path);

} // namespace weft
