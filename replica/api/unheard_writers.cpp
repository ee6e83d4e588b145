#include "replica/api/unheard_writers.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/devices/device_serving.hpp"
#include "replica/links/device_sessions.hpp"
#include "replica/member/local_member.hpp"

#include <algorithm>
#include <atomic>

namespace weft {
namespace {

using writer_names = std::vector<std::string>;

constexpr std::int64_t writers_answer_ms = 3'000;
// The answers count towards limits::device_frames_per_s.
constexpr std::int64_t device_pings_apart_ms = 10;

// By what they have said so far.
result<writer_names> holders_with_backlog(driver& member, driver& area) {
    return on_loop_of<writer_names>(member, [&](area_set& all) {
        return area.with_open_core([&](core& c) -> result<writer_names> {
            writer_names out;
            writer_names without_channel = c.links.expiry.holders();
            for (const auto& [id, s] : c.links.sessions) {
                if (!s.open) continue;
                std::erase(without_channel, s.name);
                if (!c.applied().covers(s.their_applied)) out.push_back(s.name);
            }
            if (area.is_common()) return out;
            for (const auto& [id, peer] : all.links().peers()) {
                if (std::ranges::count(without_channel, peer.name) > 0 &&
                    (!peer.named_all || all.links().offers().is_coming(id, area.area())))
                    out.push_back(peer.name);
            }
            return out;
        });
    });
}

// At the common area, replica::when_peer would go on to wait for all other areas.
void when_holder_gave_all(replica& area, const std::string& holder,
                          const std::function<void(result<void>)>& done) {
    constexpr peer_wait what = peer_wait::until_it_gave_all;
    driver& engine = driver_of(area);
    if (!engine.is_common()) return area.when_peer(holder, what, writers_answer_ms, done);
    const auto asked = engine.with_open_core([&](core& c) -> result<void> {
        c.wait_for_peer({.member = holder}, what, engine.now(),
                        engine.now().after_ms(writers_answer_ms), done);
        return {};
    });
    if (!asked) done(asked);
}

// Asks all holders at once, and gives those whose changes did not come in time.
result<writer_names> late_holders(driver& member, replica& area) {
    auto holders = driver_of(area).with_open_core(
        [](core& c) -> result<writer_names> { return c.links.expiry.holders(); });
    if (holders) std::erase(*holders, area.name());
    if (!holders || holders->empty()) return holders;
    return blocking_call<writer_names>(member, [&](const auto& answer) {
        // Each callback clears its own element, and the last one reads all.
        auto late = std::make_shared<writer_names>(*holders);
        auto awaited = std::make_shared<std::atomic<std::size_t>>(holders->size());
        for (std::size_t i = 0; i < holders->size(); ++i) {
            when_holder_gave_all(area, (*holders)[i],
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
// vector. A device that was pinged a moment before `since` is left for a later call.
void ping_devices_in(driver& area, instant since) {
    const instant before = std::min(since, area.now().after_ms(-device_pings_apart_ms));
    bool is_any_due = false;
    for_each_writing_device(area,
                            [&](core&, session& s) { is_any_due |= s.beats.pinged < before; });
    if (!is_any_due) return;
    area.happened(woken{}); // a ping carries the time of the newest step
    for_each_writing_device(area, [&](core& c, session& s) {
        if (s.beats.pinged < before) c.links.heartbeats.send(s, 0);
    });
    area.happened(woken{});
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

writer_names with_unheard_devices(area_set& all, const std::string& area, writer_names out) {
    for (std::string& name : unheard_devices(all, local_member_of(all).door(), area)) {
        name.insert(0, device_name_prefix);
        if (std::ranges::count(out, name) == 0) out.push_back(std::move(name));
    }
    return out;
}

// Gives the devices that stay unheard. Unless it `asks`, it waits only for those that were silent for a
// while.
result<writer_names> await_device_answers(driver& member, const std::shared_ptr<driver>& area,
                                          bool asks) {
    auto ask = [&](const std::shared_ptr<driver>& self, const auto& done) {
        area_set& all = *ties_of(*self).all;
        device_door* door = local_member_of(all).door();
        if (asks && door != nullptr) {
            for (const std::string& device : unheard_devices(all, nullptr, area->area()))
                door->probe(device);
        }
        auto late = [area, asks, since = all.now()] {
            if (!asks) return writer_names();
            ping_devices_in(*area, since);
            return late_devices(*area, since);
        };
        const writer_names unheard = with_unheard_devices(all, area->area(), late());
        if (unheard.empty() || door == nullptr) return done(unheard);
        all.wait({[&all, late] {
                      return late().empty() && !local_member_of(all).door()->awaits_answers();
                  },
                  all.now().after_ms(writers_answer_ms),
                  [&all, area, late, done](bool) {
                      if (!all.is_running())
                          return done(fail(errc::closed, "the replica is closed"));
                      done(with_unheard_devices(all, area->area(), late()));
                  }});
    };
    return blocking_call<writer_names>(
        member, [&](auto answer) { member.post_while_open<writer_names>(std::move(answer), ask); });
}

} // namespace

result<writer_names> unheard_writers(replica& area, writer_check how) {
    auto out = area.holders_without_link();
    std::shared_ptr<driver> member = common_driver_of(driver_of(area));
    // The caller's transaction says why it cannot run inside of another one.
    if (!out || !member || holds_an_area_lock(*member)) return out;
    const bool can_wait = member->may_wait().has_value();
    // Nothing is known of a relayed holder until it is asked.
    const writer_names relayed = can_wait ? relayed_among(driver_of(area), *out) : writer_names();
    for (const std::string& name : relayed) std::erase(*out, name);
    if (!out->empty()) return out;
    // Their sessions open first, so that they have as long to give their changes as linked ones have.
    const poll_outcome opened = ask_members(driver_of(area), how.asks ? relayed : writer_names(),
                                            detour_purpose::call, 2 * writers_answer_ms);
    for (const auto& [name, given] : opened.answers) {
        if (!given) out->push_back(name);
    }
    if (!out->empty()) return out;
    if (how.asks)
        out =
            can_wait ? late_holders(*member, area) : holders_with_backlog(*member, driver_of(area));
    if (!out || !out->empty() || !how.with_devices) return out;
    if (can_wait)
        return await_device_answers(*member, driver_of(area).shared_from_this(), how.asks);
    return on_loop_of<writer_names>(
        *member, [&](area_set& all) { return with_unheard_devices(all, area.area_name(), {}); });
}

} // namespace weft
