#include "replica/state/paging/job_pager.hpp"

#include "replica/state/paging/cold_keys.hpp"

namespace weft {

void job_pager::keep_budget(keyspace& state, hlc newest) {
    constexpr std::uint64_t review_ms = 10'000;
    if (!pages_.cache) return;
    const std::int64_t now_ms = eviction_time_ms(newest);
    if (has_branched_ && newest.ms() >= next_review_ms_ && state.cold()->large_bytes() > 0) {
        next_review_ms_ = newest.ms() + review_ms;
        state.evict(pages_.cache, UINT64_MAX, 0, now_ms);
    }
    const key_cache& cache = *pages_.cache;
    const std::uint64_t hot_bytes_min = cache.budget_bytes() / 8;
    const std::uint64_t slice_bytes = std::min(hot_bytes_min, evicted_at_once_bytes);
    const std::uint64_t hot_bytes = state.evictable_bytes();
    if (!hot_bytes_max_) // a copy shares its first keys with the replica, so packing them frees nothing
        hot_bytes_max_ =
            std::max({cache.allowed_bytes(0), cache.area_bytes_min(), hot_bytes + hot_bytes_min});
    if (hot_bytes <= *hot_bytes_max_ || cache.exempts(state)) return;

    state.indexes().clear(); // a copy has the replica's, and must not write to their files
    if (!std::exchange(has_branched_, true) && pages_.sink) pages_.sink = pages_.sink->branch(0);
    const std::uint64_t goal_bytes =
        std::max(*hot_bytes_max_, hot_bytes_min + (2 * slice_bytes)) - (2 * slice_bytes);
    state.evict(pages_.cache, goal_bytes, state.memory_bytes(), now_ms, pages_.sink);
    hot_bytes_max_ = std::max(goal_bytes, state.evictable_bytes()) + slice_bytes;
}

void job_pager::note_packed(std::uint64_t state_bytes) {
    const std::uint64_t least = std::min(*hot_bytes_max_, pages_.cache->budget_bytes() / 8);
    *hot_bytes_max_ -= std::min(state_bytes, *hot_bytes_max_ - least);
}

} // namespace weft
