#include "recovery/cache_budget.hpp"

#include "base/limits.hpp"
#include "recovery/working_memory.hpp"
#include "replica/state/paging/key_cache.hpp"

#include <algorithm>

namespace weft {

std::shared_ptr<key_cache> make_cache(std::uint64_t budget_bytes, time_source* clock) {
    if (budget_bytes >= unlimited_cache / 2) return nullptr;
    return std::make_shared<key_cache>(budget_bytes, clock);
}

std::shared_ptr<key_cache> make_cache(const replica_options& options, bool guards_memory,
                                      time_source& clock) {
    // Whoever has bounded the memory of the states expects a refusal there, and not a disk that fills.
    if (options.cache_bytes || options.memory_bytes_max > 0 || !guards_memory)
        return make_cache(options.cache_bytes.value_or(unlimited_cache), &clock);
    const std::uint64_t memory_bytes = memory_limit_bytes().value_or(4 * limits::cache_bytes);
    return std::make_shared<key_cache>(
        options.is_dedicated ? memory_bytes / 2 : std::min(limits::cache_bytes, memory_bytes / 4),
        &clock, memory_bytes);
}

} // namespace weft
