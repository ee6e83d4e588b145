#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/types/cache_status.hpp"

#include <optional>

namespace weft {

// What the content of a hot key means for its packing.
struct residence {
    std::optional<stay_reason> stays; // a search of keyspace::resident has to find something in it
    std::uint8_t marks = 0;           // as in packed_key
};
// `entries` are those of the key in the root of `in`.
[[nodiscard]] residence residence_of(const keyspace& in, std::string_view key,
                                     const key_window& entries);

} // namespace weft
