#include "replica/areas/area_report.hpp"

#include "base/limits.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {

std::optional<std::uint64_t> hash_while_closed(area_set& areas, const std::string& name) {
    const held_area* area = areas.find(name);
    if (area == nullptr) return 0;
    if (area->open || area->stopped || !area->summary.closed) return std::nullopt;
    return area->summary.hash;
}

std::uint64_t state_hash_of(area_set& areas, const std::string& name) {
    held_area* area = areas.find(name);
    if (area == nullptr) return 0;
    if (area->stopped) return unknown_area_hash;
    if (!area->open || area->open->closing) return area->summary.hash;
    return area->open->engine->with_core(
        [](core& c) { return area_hash(c.data.history.seen(), c.state().digest()); });
}

area_usage usage_of(area_set& areas, const std::string& name) {
    auto hold = areas.lock();
    const held_area* area = areas.find(name);
    if (area == nullptr) return {};
    if (!area->open || area->open->closing) {
        const area_summary& was = area->summary;
        return {was.state_bytes - was.expired_bytes, was.expired_bytes,
                was.attachments ? was.attachments->bytes : 0};
    }
    std::shared_ptr<driver> engine = area->open->engine;
    hold.unlock();
    return engine->with_core([](core& c) { return c.data.history.usage(); });
}

area_summary summary_now(area_set& areas, held_area& area) {
    if (!area.open || area.open->closing) return area.summary;
    area_summary out = area.open->engine->with_core(
        [&](core& c) { return summary_of(c, area.open->confirmed, areas.archive().hash); });
    out.doubted = area.summary.doubted;
    return out;
}

std::vector<area_status> statuses_of(area_set& areas, bool with_holders) {
    struct entry {
        area_status shown;
        area_summary summary;
        std::shared_ptr<driver> engine;
        version_vector confirmed;
    };
    std::vector<entry> all;
    auto hold = areas.lock();
    std::shared_ptr<const member_circle> circle = areas.circle();
    for (const auto& [name, area] : areas.held()) {
        entry& one = all.emplace_back();
        one.shown.name = name;
        one.summary = area.summary;
        one.summary.awaits_state = area.summary.awaits_state || area.expected;
        if (area.stopped) one.shown.error = to_string(*area.stopped);
        if (!area.open || area.open->closing) continue;
        one.engine = area.open->engine;
        one.confirmed = area.open->confirmed;
    }
    hold.unlock();

    std::vector<area_status> out;
    for (entry& each : all) {
        area_status& shown = each.shown;
        area_summary& summary = each.summary;
        const std::shared_ptr<driver>& engine = each.engine;
        if (engine) {
            shown.open = true;
            shown.disk_bytes = engine->log_bytes();
            engine->with_core([&](core& c) {
                summary = summary_of(c, each.confirmed, areas.archive().hash);
                if (auto why = why_stopped(c)) shown.error = to_string(*why);
                shown.void_changes = c.links.forks.void_changes();
                for (const snapshot_info& one : c.data.snapshots.kept().snapshots())
                    shown.disk_bytes += one.size_bytes;
            });
        } else {
            shown.disk_bytes = summary.disk_bytes;
        }
        if (auto granted = areas.hooks().check_read(shown.name); !granted)
            shown.error = "no more changes come: " + granted.error().detail;
        // Somebody only looked into it, or removed it.
        bool is_none = summary.hash == 0 || (summary.removed && shown.void_changes == 0);
        if (!areas.is_partial() && is_none && !summary.awaits_state && shown.error.empty())
            continue;
        shown.state = engine && ties_of(*engine).releasing ? area_state::releasing
                      : !shown.error.empty()               ? area_state::stopped
                      : summary.awaits_state               ? area_state::not_here_yet
                                                           : area_state::here;
        shown.objects = summary.objects;
        shown.state_bytes = summary.state_bytes;
        shown.expired_objects = summary.expired_objects;
        shown.expiry_waits = summary.expiry.why;
        shown.only_here = summary.only_here;
        shown.conflicts = summary.conflicts;
        shown.conflicts_waiting = summary.conflicts_waiting;
        shown.conflicts_failing = summary.conflicts_failing;
        shown.conflicts_out_of_bounds = summary.conflicts_out_of_bounds;
        shown.unclaimed_counters = summary.unclaimed_counters;
        out.push_back(std::move(shown));
        if (!with_holders) continue;
        std::set<std::string> holders = circle->full;
        holders.insert(summary.partial_holders.begin(), summary.partial_holders.end());
        holders.insert(areas.member_name());
        std::set_difference(holders.begin(), holders.end(), circle->gone.begin(),
                            circle->gone.end(), std::back_inserter(out.back().holders));
    }
    return out;
}

std::vector<std::shared_ptr<driver>> open_engines(area_set& areas) {
    std::vector<std::shared_ptr<driver>> out;
    auto hold = areas.lock();
    for (const auto& [name, area] : areas.held()) {
        if (area.open && !area.open->closing) out.push_back(area.open->engine);
    }
    return out;
}

std::map<std::string, std::uint64_t> changed_since(area_set& areas,
                                                   const std::map<std::string, instant>& members) {
    struct changed_area {
        instant at;
        std::vector<std::string> partial_holders;
        std::shared_ptr<driver> engine; // if it is open, only its core knows the holders
    };
    std::vector<changed_area> all;
    auto hold = areas.lock();
    std::shared_ptr<const member_circle> circle = areas.circle();
    for (const auto& [name, area] : areas.held()) {
        std::int64_t changed_ns = area.changed_ns.load(std::memory_order_relaxed);
        if (changed_ns == INT64_MIN) continue;
        bool is_open = area.open && !area.open->closing;
        all.push_back(
            {{changed_ns}, area.summary.partial_holders, is_open ? area.open->engine : nullptr});
    }
    hold.unlock();

    std::map<std::string, std::uint64_t> out;
    for (changed_area& one : all) {
        if (one.engine)
            one.engine->with_core(
                [&](core& c) { one.partial_holders = c.area->area_holders.partial(); });
        auto count = [&](const std::string& holder) {
            auto since = members.find(holder);
            if (since != members.end() && one.at > since->second) ++out[holder];
        };
        std::ranges::for_each(circle->full, count);
        std::ranges::for_each(one.partial_holders, count);
    }
    return out;
}

area_totals totals_of(area_set& areas, bool reaches_only_partial) {
    area_totals out;
    out.reaches_only_partial = reaches_only_partial;
    out.partial = areas.is_partial();
    if (!areas.in_use()) return out;
    for (const area_status& one : statuses_of(areas, false)) {
        ++out.held;
        out.open += one.open ? 1 : 0;
        out.not_here_yet += one.state == area_state::not_here_yet ? 1 : 0;
        out.stopped += one.state == area_state::stopped ? 1 : 0;
        out.objects += one.objects;
        out.only_here += one.only_here;
        out.conflicts += one.conflicts;
        out.conflicts_waiting += one.conflicts_waiting;
        out.void_changes += one.void_changes;
        out.expired_objects += one.expired_objects;
        if (out.expiry_waits.empty() && !one.expiry_waits.empty())
            out.expiry_waits = "area '" + one.name + "': " + one.expiry_waits;
        if (one.state_bytes > out.largest_state_bytes) {
            out.largest = one.name;
            out.largest_state_bytes = one.state_bytes;
        }
        out.conflicts_failing += one.conflicts_failing;
        out.conflicts_out_of_bounds += one.conflicts_out_of_bounds;
        out.unclaimed_counters += one.unclaimed_counters;
    }
    out.disk_bytes = areas.store().size_bytes();
    return out;
}

// The core of the common area keeps the history of each peer's lag, and warns of it.
instant report_lags(area_set& areas) {
    std::map<std::string, std::int64_t> longest_ms;
    for (const std::string& name : areas.open_names()) {
        const held_area::in_memory& open = *areas.find(name)->open;
        if (!open.last.has_lag || open.closing) continue;
        open.engine->with_core([&](core& c) {
            for (const peer_entry& p : c.links.peers) {
                if (!p.session || !c.links.sessions.at(*p.session).lag.probing) continue;
                std::int64_t& longest = longest_ms[p.name];
                longest = std::max(longest, c.links.lags.lag_ms(p, areas.now()));
            }
        });
    }
    const instant next =
        longest_ms.empty() ? instant::never() : areas.now().after_ms(limits::heartbeat_ms);
    areas.member().with_core([&](core& c) { c.links.lags.follow_areas(std::move(longest_ms)); });
    return next;
}

void report_rate_limited(area_set& areas, const std::string& what, const std::string& text) {
    areas.member().with_core([&](core& c) {
        c.basics.step.report_rate_limited(severity::warning, what, text, "see docs/areas.md");
    });
}

} // namespace weft
