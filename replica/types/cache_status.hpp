#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// As replica_options::cache_bytes: no key is packed, so all data must fit in memory.
inline constexpr std::uint64_t unlimited_cache = UINT64_MAX;

// Why memory cannot be packed: docs/large-stores.md, "What must fit in memory".
enum class stay_reason : std::uint8_t {
    large,   // too large to pack, or large and written lately
    expired, // and not removed yet
    kept_remove,
    type_clash,
    bounded_counter,
    replaced_increments,
    moved_elements, // a list whose moved objects have all been erased
    own_keys,       // weft's own, such as the lists of members and attachments
    conflicts,      // the index of conflicts, with the values of those that wait
    block_list,     // and the blocks for which the disk had no room
};
// The name of the enumerator.
[[nodiscard]] std::string_view to_string(stay_reason why);

// The memory that cannot be packed, in areas with packed keys. A key counts once packing has tried it.
struct unpackable_memory {
    // A key that stays in memory.
    struct key {
        std::string area;
        std::string name;
        std::uint64_t size_bytes = 0;
        stay_reason why = stay_reason::large;
    };
    std::array<std::uint64_t, 10> bytes_by_reason = {}; // the index is a stay_reason
    std::vector<key> largest = {};                      // up to five, the largest first

    // The bytes of one reason.
    [[nodiscard]] std::uint64_t& operator[](stay_reason why) {
        return bytes_by_reason.at(static_cast<std::size_t>(why));
    }
    // Adds those of another area.
    void add(const unpackable_memory& more);
};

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
    unpackable_memory unpackable = {};

    // Between 0 and 1; it is 1 before the first read.
    [[nodiscard]] double hit_share() const {
        return misses == 0 ? 1 : static_cast<double>(hits) / static_cast<double>(hits + misses);
    }
};

} // namespace weft
