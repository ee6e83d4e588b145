// How a history builds flat records, and packs and unpacks keys.
#include "replica/history/history.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/storage/block_store.hpp"

namespace weft {

void history::evict(std::uint64_t bytes_max, std::uint64_t work_bytes, std::int64_t now_ms) {
    WEFT_CHECK(!own_.is_open());
    (void)state();
    const read_gate::change meanwhile(readers_);
    state_.evict(options_.cache, bytes_max, work_bytes, now_ms, options_.blocks,
                 &arbiter_.listener());
    arbiter_.park(state_);
}

bool history::build_own(std::span<const operation> all) {
    WEFT_CHECK(!own_.has_pending());
    dot at{ids_.id(), own_.next_counter()};
    readers_.close(); // as in apply_own
    const std::vector<built_step> steps = own_.build(all, state_);
    for (std::size_t index = 0; index < steps.size(); ++index, ++at.counter) {
        note_for_followers(all[index], at, steps[index].where);
        arbiter_.note(state_, all[index], at, own_.so_far().stamp, steps[index].where);
    }
    return !steps.empty();
}

void history::unpack(std::uint64_t work_bytes) {
    WEFT_CHECK(!own_.is_open());
    (void)state();
    const read_gate::change meanwhile(readers_);
    state_.unpack(work_bytes);
}

bool history::purge_blocks(block_purge& progress) {
    WEFT_CHECK(!own_.is_open());
    (void)state();
    const read_gate::change meanwhile(readers_);
    if (!state_.packs_keys()) progress.stage = block_purge::moves_blocks;
    if (progress.stage == block_purge::moves_blocks && !std::exchange(progress.has_retired, true)) {
        options_.blocks->retire_files();
        // The next checkpoint would keep the keys of removed documents, which the log no longer has.
        arbiter_.documents().report(step_, options_.area, true);
        arbiter_.documents() = {};
    }
    return state_.purge_blocks(progress);
}

void history::move_blocks() {
    const read_gate::change meanwhile(readers_);
    block_purge last{.stage = block_purge::moves_blocks};
    (void)state_.purge_blocks(last);
}

unpackable_memory history::unpackable() const {
    unpackable_memory out = state_.cold()->staying();
    out[stay_reason::conflicts] = arbiter_.conflicts().unpackable_bytes();
    out[stay_reason::block_list] = state_.cold()->table().memory_bytes();
    return out;
}

paging history::pages() const { return paging_of(options_); }

void history::thaw(std::span<const operation> coming) {
    (void)state();
    const read_gate::change meanwhile(readers_);
    for (const operation& op : coming) state_.thaw(op.path.front());
}

// A small run can thaw a whole state. No run of a peer is rolled back, so its keys can be packed again
// between two operations. `hot_bytes` is what was evictable before the run.
bool history::evict_within_run(std::uint64_t& hot_bytes, hlc stamp, bool replaying) {
    constexpr std::uint64_t growth_bytes_min = 2'048;
    key_cache& cache = *options_.cache;
    const std::uint64_t goal_bytes = std::max(hot_bytes, cache.allowed_bytes(0));
    if (state_.evictable_bytes() <=
        goal_bytes + std::max(cache.budget_bytes() / 4, growth_bytes_min))
        return false;
    cache.time_packing([&] {
        state_.evict(options_.cache, goal_bytes, 2 * state_.memory_bytes(),
                     replaying ? eviction_time_ms(stamp) : step_.now.ms_since({}), options_.blocks,
                     &arbiter_.listener());
    });
    arbiter_.park(state_);
    hot_bytes = std::max(hot_bytes, state_.evictable_bytes());
    return true;
}

} // namespace weft
