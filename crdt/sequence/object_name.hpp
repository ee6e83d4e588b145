#pragma once
#include "crdt/sequence/item_id.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// Names of the objects that stand in lists. An object keeps its name when it is deleted and comes back as
// another item.
//
//   form  U+007F, a letter for the object's type, nine characters for an author, one or more for a clock.
//         Author and clock are those of the item that first inserted the object. No name that people give
//         looks like this, so a name in a path shows whether its parent is a list or a map
namespace weft {

// The name of a new object. `type` is its type_kind as a number, and `first` the item that inserts it.
[[nodiscard]] std::string object_name(std::uint8_t type, item_id first);
namespace detail {
inline constexpr char object_name_lead = '\x7F';
[[nodiscard]] bool has_object_name_digits(std::string_view name);
} // namespace detail
// Whether `name` has the form above.
[[nodiscard]] inline bool is_object_name(std::string_view name) {
    return name.starts_with(detail::object_name_lead) && detail::has_object_name_digits(name);
}
// The number of the type that `object_name` was given.
[[nodiscard]] std::uint8_t type_in_object_name(std::string_view name);
// The item that it was given.
[[nodiscard]] item_id item_in_object_name(std::string_view name);

} // namespace weft
