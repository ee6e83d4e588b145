#include "replica/api/unheard_writers.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/member/member_features.hpp"

#include <algorithm>
#include <atomic>

namespace weft {
namespace {

using writer_names = std::vector<std::string>;

constexpr std::int64_t writers_answer_ms = 3'000;
constexpr std::int64_t device_pings_apart_ms =
    10; // the answers count towards limits::device_frames_per_s

// By what they have said so far.
result<writer_names> holders_with_backlog(driver& member, driver& area) {
    return on_loop_of<writer_names>(member, [&](area_set& all) {
        return area.with_open_core([&](core& c) -> result<writer_names> {
            writer_names out;
            for (const auto& [id, s] : c.links.sessions) {
                if (s.open && !c.applied().covers(s.their_applied)) out.push_back(s.name);
            }
            if (area.is_common()) return out;
            for (const auto& [id, peer] : all.links().peers()) {
                if (std::ranges::count(c.links.expiry.holders(), peer.name) > 0 &&
                    (!peer.named_all || all.links().offers().is_coming(id, area.area())))
                    out.push_back(peer.name);
            }
            return out;
        });
    });
}

// Asks all holders at once, and gives those whose changes did not come in time.
result<writer_names> late_holders(driver& member, replica& area) {
    auto holders = area.engine().with_open_core(
        [](core& c) -> result<writer_names> { return c.links.expiry.holders(); });
    if (holders) std::erase(*holders, area.name());
    if (!holders || holders->empty()) return holders;
    return blocking_call<writer_names>(member, [&](auto answer) {
        // Each callback clears its own element, and the last one reads all.
        auto late = std::make_shared<writer_names>(*holders);
        auto awaited = std::make_shared<std::atomic<std::size_t>>(holders->size());
        for (std::size_t i = 0; i < holders->size(); ++i) {
            area.when_peer((*holders)[i], peer_wait::until_it_gave_all, writers_answer_ms,
                           [late, awaited, answer, i](const result<void>& came) {
                               if (came) (*late)[i].clear();
                               if (--*awaited > 0) return;
                               std::erase(*late, "");
                               answer(std::move(*late));
                           });
        }
    });
}

void for_each_writing_device(driver& area, const std::function<void(core&, session&)>& visit) {
    (void)area.with_open_core([&](core& c) -> result<void> {
        if (!c.links.devices) return {};
        for (auto& [id, s] : c.links.devices->table()) {
            if (s.open && s.device->settings.grants.may_write(area.area())) visit(c, s);
        }
        return {};
    });
}

// The answer to a ping of the whole link overtakes changes. One in the area's channel states the device's
// vector. Gives the time from which pings count.
instant ping_devices_in(driver& area) {
    const instant since = area.now().after_ms(-device_pings_apart_ms);
    area.happened(woken{}); // a ping carries the time of the newest step
    for_each_writing_device(area, [&](core& c, session& s) {
        if (s.beats.pinged < since) c.links.heartbeats.send(s, 0);
    });
    area.happened(woken{});
    return since;
}

// A channel that opened later has stated the vector in its Hello.
writer_names late_devices(driver& area, instant since) {
    writer_names out;
    for_each_writing_device(area, [&](core& c, session& s) {
        if (std::max(s.opened, s.beats.answered) < since || !c.applied().covers(s.their_applied))
            out.push_back(s.name);
    });
    return out;
}

// Gives the late devices if it `asks`. Otherwise it waits only for those that were silent for a while.
result<writer_names> await_device_answers(driver& member, const std::shared_ptr<driver>& area,
                                          bool asks) {
    auto ask = [&](const std::shared_ptr<driver>& self, const auto& done) {
        area_set& all = *self->ties().all;
        device_door* door = features_of(all).door();
        if (door == nullptr || area->closed()) return done(writer_names());
        std::function<writer_names()> late = [] { return writer_names(); };
        if (asks) {
            for (const std::string& device : unheard_devices(all, nullptr, area->area()))
                door->probe(device);
            late = [area, since = ping_devices_in(*area)] { return late_devices(*area, since); };
        }
        if (unheard_devices(all, door, area->area()).empty() && late().empty())
            return done(writer_names());
        all.wait(
            {[&all, late] { return !features_of(all).door()->awaits_answers() && late().empty(); },
             all.now().after_ms(writers_answer_ms), [done, late](bool) { done(late()); }});
    };
    return blocking_call<writer_names>(
        member, [&](auto answer) { member.post_while_open<writer_names>(std::move(answer), ask); });
}

} // namespace

result<writer_names> unheard_writers(replica& area, writer_check how) {
    auto out = area.holders_without_link();
    std::shared_ptr<driver> member = area.engine().member();
    // The caller's transaction says why it cannot run inside of another one.
    if (!out || !out->empty() || !member || holds_an_area_lock(*member)) return out;
    const bool can_wait = member->may_wait().has_value();
    if (how.asks)
        out = can_wait ? late_holders(*member, area) : holders_with_backlog(*member, area.engine());
    if (!out || !out->empty() || !how.with_devices) return out;
    if (can_wait) out = await_device_answers(*member, area.engine().shared_from_this(), how.asks);
    if (!out) return out;
    return on_loop_of<writer_names>(*member, [&](area_set& all) {
        for (std::string& name : unheard_devices(all, features_of(all).door(), area.area_name())) {
            name.insert(0, device_name_prefix);
            if (std::ranges::count(*out, name) == 0) out->push_back(std::move(name));
        }
        return out;
    });
}

} // namespace weft
