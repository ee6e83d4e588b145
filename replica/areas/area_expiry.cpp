// How an area_set looks after the objects of its areas that expire.
#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {

// An area that is closed has no timer. It is opened when its summary counts an object that has expired, or
// when the wait of its hidden objects may be over. A report of another holder opens it like any change.
void area_set::check_expiries() {
    constexpr std::size_t opened_for_expiry_max = 64;
    std::uint64_t wall_ms = member_->wall_ms();
    auto [now_ms, clock] = member_->with_core([&](core& c) {
        c.links.expiry.check_clock(wall_ms, now());
        return std::pair(c.basics.clocks.median_ms(wall_ms), c.links.expiry.clock());
    });
    if (clock != circle_->clock) follow_member();
    if (member_ == nullptr) return;
    if (devices_.own)
        now_ms = static_cast<std::int64_t>(view_.wall_ms_of_areas(member_->environment().time));
    bool any = false;
    std::vector<std::string> due;
    for (auto& [name, area] : held_) {
        const area_summary& summary = area.summary;
        if (area.open ? !area.open->last.expires : summary.first_moment_ms == 0 || area.stopped)
            continue;
        any = true;
        follow_writing_devices(area);
        if (area.open || due.size() == opened_for_expiry_max) continue;
        std::int64_t look_ms = std::min(static_cast<std::int64_t>(summary.next_moment_ms),
                                        std::max(static_cast<std::int64_t>(summary.first_moment_ms),
                                                 summary.expiry.check_at_ms));
        if (look_ms <= now_ms) due.push_back(name);
    }
    pace_.next_expiry_check = any ? now().after_ms(limits::expiry_poll_ms) : instant::never();
    for (const std::string& name : due) {
        if (member_ != nullptr) (void)open_area(name);
    }
}

// The list of devices is read only for areas that have moved documents, because it may be long.
void area_set::follow_writing_devices(held_area& area) {
    const bool is_open = area.open && !area.open->closing;
    if (is_open ? !area.open->last.has_moved : !area.summary.expiry.keeps_moved) return;
    const bool may_write = member_->with_core(
        [&](core& c) { return !view_.devices_writing(c, area.name, 1).empty(); });
    if (is_open) {
        area.open->engine->with_core(
            [&](core& c) { c.links.expiry.holds().keep_moved(may_write); });
    } else if (!may_write) {
        std::lock_guard hold(mutex_);
        area.summary.expiry.check_at_ms = 0;
    }
}

// Holders, the clock or links have changed. `only_links`: nothing else has.
void area_set::end_expiry_waits(bool only_links) {
    std::lock_guard hold(mutex_);
    for (auto& [name, area] : held_) {
        if (!only_links || area.summary.expiry.needs_link) area.summary.expiry.check_at_ms = 0;
    }
}

} // namespace weft
