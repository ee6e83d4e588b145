#include "replica/history/pager.hpp"

#include "replica/state/paging/cold_keys.hpp"

namespace weft {
namespace {

constexpr std::int64_t pager_poll_ms = 1'000;      // other areas may need this one's share
constexpr std::int64_t unpacking_delay_ms = 1'000; // a program may run only briefly

// Somewhat less than is allowed, so that neighbours share the rewrite of their block.
std::uint64_t eviction_goal(std::uint64_t allowed_bytes) {
    return allowed_bytes - std::min(allowed_bytes / 8, evicted_at_once_bytes);
}

} // namespace

pager::~pager() {
    if (!cache_) return;
    cache_->count(counted_, {});
    if (reported_area_) cache_->report_unpackable(*reported_area_, std::nullopt);
}

void pager::count() {
    const keyspace& state = history_.objects();
    cache_usage now;
    if (state.packs_keys()) {
        now = {state.evictable_bytes(), state.cold()->large_bytes()};
        tick_at_bytes_ = 0;
    } else {
        const std::uint64_t size = state.state_bytes();
        if (size < cache_->area_bytes_min()) {
            now.small_area_bytes = size;
        } else if (!cache_->exempts(state)) {
            now.hot_bytes = state.memory_bytes();
        }
        tick_at_bytes_ = size + (cache_->area_bytes_min() / 64);
    }
    cache_->count(std::exchange(counted_, now), now);
}

bool pager::is_behind() const {
    return counted_.hot_bytes > cache_->budget_bytes() + evicted_at_once_bytes;
}

bool pager::is_spilling() const {
    const cold_keys* cold = history_.objects().cold();
    return cold != nullptr && !cold->table().files().empty() && cold->table().sink() != nullptr &&
           cold->table().sink()->is_spilling();
}

void pager::keep_budget() {
    const std::uint64_t before_bytes = counted_.hot_bytes;
    count();
    due_ = instant::never();
    if (!unpacks_at_) unpacks_at_ = step_.now.after_ms(unpacking_delay_ms);
    if (is_unpacking()) unpack_some();
    if (counted_.hot_bytes == 0 && !history_.objects().packs_keys()) return;
    const std::int64_t now_ms = step_.now.ms_since({});
    if (step_.now >= next_poll_) {
        next_poll_ = step_.now.after_ms(pager_poll_ms);
        cache_->tick(now_ms);
        // Before the upkeep, which lets some keys be judged again.
        if (history_.objects().packs_keys())
            cache_->report_unpackable(reported_area_.emplace(history_.area()),
                                      history_.unpackable());
        if (history_.objects().packs_keys())
            history_.evict(UINT64_MAX, 0, now_ms); // only its upkeep
    }
    if (std::ranges::any_of(history_.objects().indexes(),
                            [](const auto& one) { return one.entries().has_hollow_blocks(); }))
        history_.evict(UINT64_MAX, 0, now_ms);
    due_ = std::min(next_poll_, *unpacks_at_);
    if (is_spilling()) {
        history_.move_blocks();
        due_ = step_.now.after_ms(1);
    }
    if (counted_.hot_bytes > allowed_bytes())
        cache_->time_packing([&] { evict_excess(before_bytes, now_ms); });
}

// It leaves room to grow, so that the keys are not packed again at once.
void pager::unpack_some() {
    const keyspace& state = history_.objects();
    if (!state.packs_keys() || state.state_bytes() > allowed_bytes() / 4 * 3) {
        unpacks_at_ = instant::never();
    } else if (step_.now >= *unpacks_at_) {
        history_.unpack(evicted_at_once_bytes);
        unpacks_at_ = state.packs_keys() ? step_.now.after_ms(1) : instant::never();
        if (!state.packs_keys() && reported_area_)
            cache_->report_unpackable(*reported_area_, std::nullopt);
        count();
    }
}

void pager::before_replay(const shared_bytes& run) {
    history_.unpin();
    if (!cache_) return;
    const auto header = read_run_header(run.view);
    if (!header) return; // the replay reports it
    const bool is_later = header->oldest.ms() >= replayed_.ms() + pager_poll_ms;
    if (is_later) replayed_ = header->oldest;
    const cold_keys* cold = history_.objects().cold();
    if (is_later && cold != nullptr && cold->large_bytes() > 0)
        history_.evict(UINT64_MAX, 0, eviction_time_ms(replayed_));
    const std::uint64_t before_bytes = counted_.hot_bytes;
    count();
    evict_excess(before_bytes, eviction_time_ms(replayed_));
}

std::uint64_t pager::allowed_bytes() const {
    std::uint64_t room_bytes = UINT64_MAX; // beside what cannot be packed
    if (memory_) {
        const std::uint64_t used = memory_->used_bytes();
        room_bytes = memory_->limit_bytes();
        room_bytes -= std::min(room_bytes, used - std::min(used, cache_->usage().hot_bytes));
    }
    const std::uint64_t allowed = cache_->allowed_bytes(counted_.hot_bytes, room_bytes);
    // A long snapshot keeps the keys that were hot when it began, while writers replace all of them here.
    return history_.objects().packs_keys() && snapshots_.in_progress() ? allowed / 2 : allowed;
}

void pager::evict_excess(std::uint64_t before_bytes, std::int64_t now_ms) {
    const std::uint64_t allowed = allowed_bytes();
    if (counted_.hot_bytes <= allowed) return;
    // A state that came whole is packed in slices.
    const std::uint64_t grown =
        history_.objects().packs_keys()
            ? counted_.hot_bytes - std::min(counted_.hot_bytes, before_bytes)
            : 0;
    history_.evict(eviction_goal(allowed), evicted_at_once_bytes + 3 * grown, now_ms);
    count();
    if (counted_.hot_bytes > allowed) due_ = step_.now.after_ms(1);
}

} // namespace weft
