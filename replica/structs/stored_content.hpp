#pragma once
#include "replica/structs/member_tree.hpp"

// Compares a member with what is stored. Nothing is written.
namespace weft {

// Whether a member whose content is `part.content` reads `stored` as that content.
[[nodiscard]] bool reads_as(const member_tree& part, const value& stored);

// Whether the map `in` holds this member as it is. `as_read`: a member without a field has its default.
[[nodiscard]] bool is_stored(const stored_fields& in, const member_tree& part,
                             bool as_read = false);
// The same for all parts of a record or dictionary, whose map is `map`.
[[nodiscard]] bool is_stored_map(const stored_fields& map, const member_tree& whole,
                                 bool as_read = false);

// Whether the member, or a member inside it, now holds a value that a form did not show, in a register that a
// rule governs. `as_read` is what the form showed. Elements of lists do not count.
[[nodiscard]] bool has_unseen_value(const stored_fields& in, const member_tree& as_read);
// Whether the form showed this optional with a value that a rule governs, and it is empty now.
[[nodiscard]] bool was_emptied_unseen(const stored_fields& in, const member_tree& as_read);

// The name of a field at or below the map that `as_read`, which was read from it, has no member for.
[[nodiscard]] std::optional<std::string> unknown_field(const stored_fields& map,
                                                       const member_tree& as_read);

} // namespace weft
