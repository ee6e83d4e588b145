#include "replica/areas/area_expiry.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

// The list of devices is read only for areas that have moved documents, because it may be long.
void follow_writing_devices(area_set& areas, held_area& area) {
    const bool is_open = area.open && !area.open->closing;
    if (is_open ? !area.open->last.has_moved : !area.summary.expiry.keeps_moved) return;
    const bool may_write = areas.member().with_core(
        [&](core& c) { return !areas.view().devices_writing(c, area.name, 1).empty(); });
    if (is_open) {
        area.open->engine->with_core(
            [&](core& c) { c.links.expiry.holds().keep_moved(may_write); });
    } else if (!may_write) {
        auto hold = areas.lock();
        area.summary.expiry.check_at_ms = 0;
    }
}

} // namespace

// An area that is closed has no timer. It is opened when its summary counts an object that has expired, or
// when the wait of its hidden objects may be over. A report of another holder opens it like any change.
void check_expiries(area_set& areas, instant& next_check) {
    constexpr std::size_t opened_for_expiry_max = 64;
    std::uint64_t wall_ms = areas.member().wall_ms();
    auto [now_ms, clock] = areas.member().with_core([&](core& c) {
        c.links.expiry.check_clock(wall_ms, areas.now());
        return std::pair(c.basics.clocks.median_ms(wall_ms), c.links.expiry.clock());
    });
    if (clock != areas.circle()->clock) areas.links().follow_member();
    if (!areas.is_running()) return;
    if (areas.hooks().is_device())
        now_ms = static_cast<std::int64_t>(
            areas.view().wall_ms_of_areas(areas.member().environment().time));
    bool any = false;
    std::vector<std::string> due;
    for (auto& [name, area] : areas.held()) {
        const area_summary& summary = area.summary;
        if (area.open ? !area.open->last.expires : summary.first_moment_ms == 0 || area.stopped)
            continue;
        any = true;
        follow_writing_devices(areas, area);
        if (area.open || due.size() == opened_for_expiry_max) continue;
        std::int64_t look_ms = std::min(static_cast<std::int64_t>(summary.next_moment_ms),
                                        std::max(static_cast<std::int64_t>(summary.first_moment_ms),
                                                 summary.expiry.check_at_ms));
        if (look_ms <= now_ms) due.push_back(name);
    }
    next_check = any ? areas.now().after_ms(limits::expiry_poll_ms) : instant::never();
    for (const std::string& name : due) {
        if (areas.is_running()) (void)areas.open_area(name);
    }
}

// Holders, the clock or links have changed. `only_links`: nothing else has.
void end_expiry_waits(area_set& areas, bool only_links) {
    auto hold = areas.lock();
    for (auto& [name, area] : areas.held()) {
        if (!only_links || area.summary.expiry.needs_link) area.summary.expiry.check_at_ms = 0;
    }
}

} // namespace weft
