#pragma once
#include "replica/api/untyped.hpp"

#include <cstddef>
#include <vector>

namespace weft {

// Prepares the fields of a record for a map that may exist already. Fields that the map already holds with
// the same content are removed from `fields`, so writing a record twice changes nothing. If a field changes
// between value, set, list and map, the old field is deleted to make room. Gives the number of such fields.
// An array that is one value counts as a list.
//
//   wrong_type   the record has a list where the map has a type that is not deleted for it, such as a
//                counter. Other mismatches are left to untyped_handle::put
[[nodiscard]] result<std::size_t> leave_changes(const untyped_handle& map,
                                                std::vector<untyped_field>& fields);

} // namespace weft
