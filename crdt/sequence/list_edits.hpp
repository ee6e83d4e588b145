#pragma once
#include "crdt/sequence/sequence_target.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <vector>

// Edits that change the order of a list's objects, and keep the objects. Positions are those of list_content.
namespace weft {

// An element that stands for a new object, until `rearrange` or `name_anew` names it. `type` is a type_kind.
[[nodiscard]] value unnamed_object(std::uint8_t type);
// Makes `elements[at]` a new object of the same type. `elements` must be the next items that are inserted.
void name_anew(const sequence_target& to, std::span<value> elements, std::size_t at);

// What `rearrange` does, by the positions that the list has before.
struct rearrangement {
    std::map<std::uint32_t, std::vector<value>> inserted; // in front of these positions
    std::vector<std::uint32_t> erased;                    // in order
};
// Inserts first, and erases then. So an object that is in both parts moves, and its content is not written.
// A moved object without content would count as deleted, so a new one takes its place. Afterwards
// `how.inserted` has the names of all new objects.
result<void> rearrange(sequence_target& to, rearrangement& how);

// Moves the object at `from`, so that it stands at `position` afterwards. invalid_argument for a position
// behind the end; wrong_type for a plain value.
result<void> move_element(sequence_target& to, std::uint64_t from, std::uint64_t position);
// Puts the list in the opposite order. Objects move, and values are written again.
result<void> reverse_elements(sequence_target& to);
// If the list hides this object because it has lost its content, a new object takes its place.
result<void> keep_if_empty(sequence_target& to, std::string_view object);

} // namespace weft
