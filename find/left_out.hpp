#pragma once
#include "replica/api/frozen_state.hpp"

#include <string_view>

// Which unreadable objects a list may leave out.
namespace weft {

// Who has a part in what a field holds. Nobody, if it is not there.
struct field_writers {
    bool has_member = false;
    bool has_device = false;
};
// `field` is in the map `key`, and is named as in unreadable_object.
[[nodiscard]] result<field_writers> writers_of(const object_scope& in, std::string_view key,
                                               std::string_view field);

// wrong_type, unless the object is as newer programs and merges make them, or a device wrote the field. A
// device must not be able to stop the lists of others.
[[nodiscard]] result<void> check_left_out(const frozen_state& state, const unreadable_object& one);

} // namespace weft
