// Which areas of an area_set leave the memory, and when.
#include "base/limits.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/paging/key_cache.hpp"

#include <algorithm>

namespace weft {

// Marks the area as closing, if it may close; then the caller closes it. `must`: too many areas are open, so
// an area may close before its peers and the archive have all of it.
bool area_set::begin_closing(held_area& area, bool must) {
    held_area::in_memory& open = *area.open;
    auto is_kept = [&] { return open.shown.use_count() > 1 || open.engine.use_count() > 2; };
    if (is_kept() || open.channels_to_come > 0 || disk_.full) return false;
    if (open.engine->with_core(
            [must](core& c) { return is_in_use(c) || (!must && is_costly_to_link(c)); }))
        return false;
    area_summary summary = summary_now(*this, area);
    if (summary.state_bytes > limits::area_stays_bytes) return false;
    bool has_channel =
        std::any_of(links_.peers().begin(), links_.peers().end(),
                    [&](const auto& e) { return links_.has_channel(e.first, area.name); });
    bool owes = (summary.only_here > 0 && has_channel) || summary.archived_at != archive_.hash;
    if (!must && (owes || open.last.stopped)) return false;
    // From here on no caller gets the area. One may have written, or subscribed, just before.
    std::lock_guard hold(mutex_);
    open.closing = !is_kept() && !area.asked_for;
    return open.closing;
}

std::uint64_t area_set::excess_bytes() const {
    const key_cache* cache = member_ != nullptr ? member_->options().cache.get() : nullptr;
    if (cache == nullptr) return 0;
    const std::uint64_t used = cache->usage().small_area_bytes;
    return used - std::min(used, cache->allowance_bytes());
}

void area_set::close_idle(instant when, bool is_starting) {
    std::erase_if(retired_, [](const auto& engine) { return engine.use_count() == 1; });
    std::vector<std::pair<instant, std::string>> by_use;
    {
        std::lock_guard hold(mutex_);
        for (const std::string& name : open_) {
            held_area& area = *find(name);
            if (std::exchange(area.asked_for, false)) area.open->used = when;
            by_use.emplace_back(area.open->used, name);
        }
    }
    std::sort(by_use.begin(), by_use.end());
    bool too_many = open_.size() > limits::areas_open_max;
    std::uint64_t excess = excess_bytes();
    const std::size_t open_before = open_.size();
    for (const auto& [used, name] : by_use) {
        bool must = (too_many && open_.size() > limits::areas_open_max * 7 / 8) ||
                    (is_starting && excess > 0);
        bool many = open_.size() > limits::areas_open_many;
        const std::int64_t idle_ms = when.ms_since(used);
        const bool is_early =
            !must && idle_ms < (many ? limits::area_idle_ms_min : limits::area_idle_ms);
        if (is_early && (excess == 0 || idle_ms < limits::crowded_area_idle_ms)) break;
        auto* area = member_ == nullptr ? nullptr : find(name);
        if (area == nullptr || !area->open) continue;
        // It may have been opened for an exchange with a peer, which takes a round trip.
        if (is_early && area->open->last.wants_links && idle_ms < limits::area_idle_ms_min)
            continue;
        if (!begin_closing(*area, must)) continue;
        const std::shared_ptr<driver> engine = area->open->engine;
        excess -= std::min(excess,
                           engine->with_core([](core& c) { return c.data.history.state_bytes(); }));
        (void)engine->close(); // the store reports a failure to its listener
    }
    // Areas that the application keeps open must not keep the loop busy.
    if (excess_bytes() > 0 && !by_use.empty() &&
        (open_.size() < open_before ||
         when.ms_since(by_use.back().first) < limits::area_idle_ms_min)) {
        pace_.next_idle_check = when.after_ms(limits::crowded_area_idle_ms);
        return;
    }
    bool hurries = open_.size() > limits::areas_open_many || !archive_.lacks.empty();
    pace_.next_idle_check =
        open_.empty() && retired_.empty() && archive_.lacks.empty()
            ? instant::never()
            : when.after_ms(hurries ? limits::area_idle_ms_min / 2 : limits::area_idle_ms / 3);
}

} // namespace weft
