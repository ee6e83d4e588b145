#pragma once
#include <cstdint>

namespace weft {

// What one open area has in memory.
struct cache_usage {
    std::uint64_t hot_bytes = 0;        // of evictable keys
    std::uint64_t large_bytes = 0;      // of large keys that stay hot for a while
    std::uint64_t small_area_bytes = 0; // all of an area that is too small for blocks
};

} // namespace weft
