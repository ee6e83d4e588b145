#pragma once
#include "node/redis_import/redis_link.hpp"

#include <functional>
#include <map>
#include <string>

namespace weft {

// Where the keys of a Redis database go. Keys are as Redis has them.
struct redis_record_sink {
    // A line as `weft export` writes it. A large key comes in several lines, which follow each other.
    std::function<result<void>(const std::string& key, const std::string& line)> take;
    // The key, or a part of it, is not imported. This may be called several times for one key.
    std::function<void(const std::string& key, const std::string& why)> leave_out;
};

// The databases that have keys, with the number of their keys.
[[nodiscard]] result<std::map<int, std::uint64_t>> redis_databases_of(redis_link& from);

// The addresses of the masters of a Redis Cluster whose keys this server lacks; none outside of a cluster.
// invalid_argument for a Sentinel, which has no keys.
[[nodiscard]] result<std::vector<std::string>> other_shards_of(redis_link& from);

// Reads all keys of a database, while Redis goes on. A key that is there all the time comes at least once.
[[nodiscard]] result<void> read_redis_database(redis_link& from, int database,
                                               const redis_record_sink& to);

} // namespace weft
