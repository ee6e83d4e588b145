#pragma once
#include "replica/api/frozen_state.hpp"

#include <string_view>

// Which unreadable objects a list may leave out.
namespace weft {

// Whether a device has a part in a field of the map `key`. `field` is as in unreadable_object.
[[nodiscard]] bool is_written_by_device(const frozen_state& state, std::string_view key,
                                        std::string_view field);

// wrong_type, unless the object is as newer programs and merges make them, or a device wrote the field. A
// device must not be able to stop the lists of others.
[[nodiscard]] result<void> check_left_out(const frozen_state& state, const unreadable_object& one);

} // namespace weft
