// Which areas of an area_set leave the memory, and when.
#include "base/limits.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>

namespace weft {
namespace {

bool is_kept_by_caller(const held_area::in_memory& open) {
    return open.shown.use_count() > 1 || open.engine.use_count() > 2;
}

bool has_any_channel(area_links& links, const std::string& area) {
    return std::ranges::any_of(links.peers(),
                               [&](const auto& e) { return links.has_channel(e.first, area); });
}

// Opening a large area reads its checkpoint, and the keys in which rules have to look for conflicts. An
// area with conflicts stays, as it does if it is not packed: else other rules would end them unrecorded.
bool opens_quickly(const core& of) {
    const keyspace& state = of.data.history.objects();
    return state.packs_keys() && !of.conflicts().rules().bounds_many_keys() &&
           of.conflicts().size() == 0 && state.cold()->table().is_on_disk() &&
           state.memory_bytes() <= limits::area_stays_bytes;
}

// Of the small areas that cannot close. If they counted, each other area would be loaded for each use.
std::uint64_t bytes_in_use(area_set& areas) {
    const std::uint64_t small_bytes = areas.member().options().cache->area_bytes_min();
    std::uint64_t out = 0;
    for (const std::string& name : areas.open_names()) {
        const held_area::in_memory& open = *areas.find(name)->open;
        const bool is_kept = is_kept_by_caller(open);
        open.engine->with_core([&](core& c) {
            const std::uint64_t size = c.data.history.objects().state_bytes();
            if (size < small_bytes && (is_kept || why_in_use(c) != nullptr)) out += size;
        });
    }
    return out;
}

} // namespace

// Marks the area as closing, if it may close; then the caller closes it. `must`: too many areas are open, so
// an area may close before its peers and the archive have all of it.
bool area_set::begin_closing(held_area& area, bool must) {
    held_area::in_memory& open = *area.open;
    if (is_kept_by_caller(open) || open.channels_to_come > 0 || disk_.full) return false;
    // Just after a start, the core has not counted its void changes yet.
    if (hooks_->has_set_aside(*open.engine)) return false;
    if (open.engine->with_core([must](core& c) {
            return why_in_use(c) != nullptr ||
                   (!must &&
                    (is_costly_to_link(c) || (c.links.devices && c.links.devices->has_waiting())));
        }))
        return false;
    area_summary summary = summary_now(*this, area);
    if (summary.state_bytes > limits::area_stays_bytes &&
        !open.engine->with_core([](core& c) { return opens_quickly(c); }))
        return false;
    bool owes = (summary.only_here > 0 && has_any_channel(links_, area.name)) ||
                summary.archived_at != archive_.hash;
    if (!must && (owes || open.last.stopped)) return false;
    // From here on no caller gets the area. One may have written, or subscribed, just before.
    std::lock_guard hold(mutex_);
    open.closing = !is_kept_by_caller(open) && !area.asked_for;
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
    if (excess > 0) excess -= std::min(excess, bytes_in_use(*this));
    const bool is_crowded = excess > 0;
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
        // An exchange with a peer takes round trips. If it were cut off, it would begin again and again.
        if (is_early && idle_ms < limits::area_idle_ms_min &&
            (area->open->last.wants_links || has_any_channel(links_, name)))
            continue;
        // Packed areas are no part of the excess.
        if (is_early && area->open->engine->with_core(
                            [](core& c) { return c.data.history.objects().packs_keys(); }))
            continue;
        if (!begin_closing(*area, must)) continue;
        const std::shared_ptr<driver> engine = area->open->engine;
        excess -= std::min(excess,
                           engine->with_core([](core& c) { return c.data.history.state_bytes(); }));
        (void)engine->close(); // the store reports a failure to its listener
    }
    const bool may_close_more = is_crowded && !by_use.empty() &&
                                (open_.size() < open_before ||
                                 when.ms_since(by_use.back().first) < 2 * limits::area_idle_ms_min);
    // While memory is short, each check opens only one area for the archive.
    if (may_close_more || (excess_bytes() > 0 && !archive_.lacks.empty())) {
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
