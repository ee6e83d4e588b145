#pragma once
#include "find/struct_member.hpp"
#include "replica/structs/record_shape.hpp"

#include <string_view>
#include <vector>

// What find/struct_member.hpp does for a struct, for a shape. All results borrow the shape.
namespace weft {

// A member of a record, and then those of the records inside it.
using shape_member_path = std::vector<const shape_member*>;

// `name` is that of a member, or several with dots between them: "address.city".
[[nodiscard]] result<shape_member_path> path_named(const shape_type& record, std::string_view name);
// It has `read` if the member is one value, and `read_elements` if it is a set or list of values, or of the
// kind `any`. There, a value that is no array is the only element.
[[nodiscard]] struct_member reader_at(const shape_member_path& path);
[[nodiscard]] std::vector<stored_member> stored_members_at(const shape_member_path& path);

} // namespace weft
