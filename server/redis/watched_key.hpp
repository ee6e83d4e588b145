#pragma once
#include "server/redis/database.hpp"

#include <vector>

namespace weft {

// What a key held at WATCH. The copy of a large object shares its memory with the state.
class watched_key {
public:
    watched_key(redis_database& in, std::string_view key);

    // As in Redis, every write of a string or a field counts. An element that is added again does not, nor
    // does a score that stays.
    //
    //   cost    none while nobody has written the key, or if its size has changed; else up to its size
    [[nodiscard]] bool has_changed(redis_database& in, std::string_view key) const;

private:
    std::vector<std::pair<type_id, object>> objects_;
    std::int64_t moment_ms_ = never_ms;
    std::uint64_t readings_ = 0; // other conflict rules change a value without a write
};

} // namespace weft
