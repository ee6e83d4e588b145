#pragma once
#include "recovery/stores/object_store.hpp"

#include <memory>

namespace weft {

enum class damaged_parcels : std::uint8_t {
    refused, // a listing fails: what it lacks might be anything
    skipped, // for members, which must go on archiving
};

// The same store, in which the objects inside parcels (parcel.hpp) can be listed and read like all others.
// They cannot be removed. Files with foreign names (foreign_objects.hpp) are not listed. A store that is such
// a view already is given back as it is.
//
//   cost   a listing that may have such objects also lists the parcels, and reads each one's index once
[[nodiscard]] std::shared_ptr<object_store> with_parcels(std::shared_ptr<object_store> whole,
                                                         damaged_parcels how);
// `whole` outlives the result.
[[nodiscard]] std::shared_ptr<object_store>
with_parcels(object_store& whole, damaged_parcels how = damaged_parcels::refused);

} // namespace weft
