#pragma once
#include "replica/state/keyspace.hpp"

#include <string_view>

// An area is removed by deleting its objects and leaving a mark in it. Its history stays, so that a member
// that was away brings nothing back but what it wrote meanwhile. docs/internals/formats.md, "Removed areas".
namespace weft {

class core;

// Whether the area has the mark, and no object that could be deleted.
[[nodiscard]] bool is_removed_area(const keyspace& state);
// The write of the mark, which differs for each removal. An empty dot if the area was never removed.
[[nodiscard]] dot last_removal_of_area(const keyspace& state);
// Whether the mark asks that partial member to release the area.
[[nodiscard]] bool is_asked_to_release(const keyspace& state, std::string_view member);
// Takes that request back, so that the member can hold the area again.
[[nodiscard]] result<void> end_release_request(core& of, std::uint64_t wall_ms);

} // namespace weft
