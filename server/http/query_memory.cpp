#include "server/http/query_memory.hpp"

#include "recovery/working_memory.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace weft {

// Asking the system takes as long as a small query. Half of the spare memory is left, because the caches grow
// meanwhile, and the answer is copied as text.
std::size_t memory_for_queries() {
    using clock = std::chrono::steady_clock;
    constexpr std::int64_t least_bytes = 24 << 20; // the largest answer must be possible
    static std::atomic<clock::time_point> valid_until{clock::time_point::min()};
    static std::atomic<std::size_t> known{SIZE_MAX};
    if (const auto now = clock::now(); now >= valid_until.load()) {
        const auto spare = spare_memory_bytes(0);
        known = spare ? static_cast<std::size_t>(std::max(*spare / 2, least_bytes)) : SIZE_MAX;
        valid_until = now + std::chrono::milliseconds(100);
    }
    return known;
}

} // namespace weft
