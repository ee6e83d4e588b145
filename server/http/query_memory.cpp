#include "server/http/query_memory.hpp"

#include "recovery/working_memory.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace weft {
namespace {

// Asking the system takes as long as a small query.
std::atomic<std::chrono::steady_clock::time_point> spare_valid_until{
    std::chrono::steady_clock::time_point::min()};
std::atomic<void (*)()> give_back_to_system{nullptr};

} // namespace

// A quarter of the spare memory is left, because the caches grow meanwhile, and the answer is copied as text.
std::size_t memory_for_queries() {
    constexpr std::int64_t least_bytes = 24 << 20; // the largest answer must be possible
    static std::atomic<std::size_t> known{SIZE_MAX};
    if (const auto now = std::chrono::steady_clock::now(); now >= spare_valid_until.load()) {
        const auto spare = spare_memory_bytes(0);
        known = spare ? static_cast<std::size_t>(std::max(*spare / 4 * 3, least_bytes)) : SIZE_MAX;
        spare_valid_until = now + std::chrono::milliseconds(100);
    }
    return known;
}

void give_back_after_queries(void (*give_back)()) { give_back_to_system = give_back; }

void after_large_query() {
    constexpr std::size_t plenty_bytes = 1U << 30U;
    if (memory_for_queries() >= plenty_bytes) return;
    if (auto* give_back = give_back_to_system.load()) give_back();
    spare_valid_until = std::chrono::steady_clock::time_point::min();
}

} // namespace weft
