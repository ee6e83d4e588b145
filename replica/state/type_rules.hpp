#pragma once
#include "replica/state/conflicts.hpp"

#include <span>
#include <string_view>

// Which type takes which write, for every writer that meets its types at run time: untyped handles, and so
// HTTP, the commands, C and Python; and the writer of records. Where a type may lie at all says check_place,
// in replica/state/change.hpp.
namespace weft {

using path_names = std::span<const std::string_view>;
using taking_kinds = std::span<const type_kind>;

// What a write does, whatever the type is.
enum class write_kind : std::uint8_t {
    assignment, // of one value
    membership, // adds or removes elements of a set
    position,   // inserts or erases
    increment,
};
// The types that take such a write.
[[nodiscard]] taking_kinds kinds_taking(write_kind what);
[[nodiscard]] bool takes(type_id type, write_kind what);

// Whether an object of that type can be written so that it reads as `content` in JSON.
[[nodiscard]] bool can_read_as(type_id type, const value& content);
// The type of a new set with these elements.
[[nodiscard]] type_id set_type_for(std::span<const value> elements);

// wrong_type, for a write that needs a `wanted` where a `held` is. It would make a second object of that
// name, which hides the first or is hidden by it.
[[nodiscard]] error type_refusal(path_names path, type_id held, type_id wanted);
// wrong_type, for content of which can_read_as says no.
[[nodiscard]] error content_refusal(path_names path, type_id held, const value& content);

// The type for a write to `path`, whose last part is a child of `above`: that of the object which takes the
// write, or `otherwise` where nothing is. `above` is null if that map is not there.
[[nodiscard]] result<type_id> choose_in(const state_view& now, const map_store* above,
                                        path_names path, taking_kinds taking, type_id otherwise);
// The map at `path`, a child of `above`; null if nothing is there.
[[nodiscard]] result<const map_store*> map_in(const state_view& now, const map_store* above,
                                              path_names path, type_kind kind = type_kind::map);
// What the last name of a path lies in; null if that is not there.
[[nodiscard]] result<const map_store*> map_around(const state_view& now, path_names path);

} // namespace weft
