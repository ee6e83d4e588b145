#pragma once
#include "replica/structs/member_tree.hpp"

// Members with parts that the writer handles as one JSON value: whole ones, and a shape's lists of values.
namespace weft {

// Whether the member is a shape's list of values. In a struct, such a list is one JSON array already.
[[nodiscard]] bool is_list_of_values(const member_tree& member);

// The member as one value. The fields of `stored` that a record does not know stay in it.
[[nodiscard]] result<member_tree> pack_member(const member_tree& member, const value& stored = {});

} // namespace weft
