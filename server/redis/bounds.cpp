#include "server/redis/bounds.hpp"

#include "recovery/working_memory.hpp"

#include <algorithm>

namespace weft::redis_bounds {

std::size_t fitted(std::size_t most, std::size_t parts) {
    static const std::uint64_t memory_bytes = memory_limit_bytes().value_or(UINT64_MAX);
    // Whatever one request reads without a thread of its own has to fit.
    return std::clamp<std::size_t>(memory_bytes / parts, 2 * read_bytes_at_once, most);
}

} // namespace weft::redis_bounds
