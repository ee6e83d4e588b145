#include "replica/state/paging/job_pager.hpp"

#include "replica/state/paging/key_cache.hpp"

namespace weft {

void job_pager::keep_budget(keyspace& state) {
    if (!pages_.cache) return;
    const key_cache& cache = *pages_.cache;
    const std::uint64_t kept_bytes = cache.budget_bytes() / 8;
    const std::uint64_t slice_bytes = std::min(kept_bytes, evicted_at_once_bytes);
    const std::uint64_t hot_bytes = state.evictable_bytes();
    if (!hot_bytes_max_) // a copy shares its first keys with the replica, so packing them frees nothing
        hot_bytes_max_ =
            std::max({cache.allowed_bytes(0), cache.area_bytes_min(), hot_bytes + kept_bytes});
    if (hot_bytes <= *hot_bytes_max_) return;

    if (evictions_++ == 0 && pages_.sink) pages_.sink = pages_.sink->branch();
    // A job has no clock, and large keys stay hot for a time. So each eviction counts as a second, long
    // before the times of a replica that may take the state over.
    const std::int64_t now_ms = (INT64_MIN / 2) + (evictions_ * 1'000);
    const std::uint64_t goal_bytes =
        std::max(*hot_bytes_max_, kept_bytes + (2 * slice_bytes)) - (2 * slice_bytes);
    state.evict(pages_.cache, goal_bytes, state.memory_bytes(), now_ms, pages_.sink);
    hot_bytes_max_ = std::max(goal_bytes, state.evictable_bytes()) + slice_bytes;
}

} // namespace weft
