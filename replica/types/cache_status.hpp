#pragma once
#include <cstdint>

namespace weft {

// As replica_options::cache_bytes: no key is packed, so all data must fit in memory.
inline constexpr std::uint64_t unlimited_cache = UINT64_MAX;

// How replica_options::cache_bytes is used by all areas of a member. Counts begin at its start.
struct cache_status {
    std::uint64_t budget_bytes = 0;
    // The keys and the entries of indexes that could be packed. They get half of the budget.
    std::uint64_t hot_bytes = 0;
    std::uint64_t disk_bytes = 0; // blocks and checkpoints
    // Reads of single keys in areas with packed keys, outside transactions. A miss had to read a block.
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t writers_waited_us = 0; // for how long the packing of keys has stopped an area

    // Between 0 and 1; it is 1 before the first read.
    [[nodiscard]] double hit_share() const {
        return misses == 0 ? 1 : static_cast<double>(hits) / static_cast<double>(hits + misses);
    }
};

} // namespace weft
