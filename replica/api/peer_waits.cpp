// replica::when_peer and replica::wait_for_peer.
#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/detours/areas_wait.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <algorithm>

namespace weft {
namespace {

// Whether the wait can begin only once the member has a link. After a start, addresses have no names yet. And
// an area asks for its channel only on a link that is there.
bool needs_link_first(driver& member, const std::string& peer, bool is_of_area) {
    auto needs = member.with_open_core([&](core& c) -> result<bool> {
        const peers& all = c.links.peers;
        if (const auto name = member_named(c, peer); name && may_be_relayed(c, *name)) return false;
        if (const auto id = all.find(peer)) {
            return is_of_area && std::ranges::none_of(c.links.sessions, [&](const auto& e) {
                       return e.second.open && e.second.name == all[*id].name;
                   });
        }
        // Any configured peer may turn out to have that name. An address to join by keeps no name, so it
        // counts only until this member has joined, or for a name that is known. A killed device may have
        // no note of its members.
        const bool may_be_joined = !c.links.membership.knows_members() ||
                                   all.recalled().contains(peer) ||
                                   std::ranges::count(c.basics.formats.counted(), peer) > 0 ||
                                   (c.basics.options.is_device() && all.recalled().empty());
        return std::ranges::any_of(all, [&](const peer_entry& p) {
            return !p.url.empty() && p.name.empty() && (!p.joins || may_be_joined);
        });
    });
    return needs.value_or(false);
}

} // namespace

void replica::when_peer(std::string_view peer, peer_wait what, std::int64_t timeout_ms,
                        std::function<void(result<void>)> done) {
    auto is_ready = [common = member(), name = std::string(peer),
                     is_of_area = !driver_->is_common()] {
        return !needs_link_first(*common, name, is_of_area);
    };
    if (timeout_ms > 0 && !driver_->inside() && !driver_->closed() && !is_ready()) {
        const instant until = driver_->now().after_ms(timeout_ms);
        return driver_->post_while_open(
            std::move(done), [is_ready, name = std::string(peer), what, until](const auto& self,
                                                                               const auto& answer) {
                auto go_on = [view = view_of(self), name, what, until, answer](bool in_time) {
                    if (!in_time && ties_of(*view->driver_).all->is_running()) {
                        const auto known = view->peer_of(name);
                        return answer(
                            fail(errc::timed_out, "there is no link with that peer" +
                                                      (known ? "" : ": " + known.error().detail)));
                    }
                    view->when_peer(name, what, in_time ? until.ms_since(view->driver_->now()) : 0,
                                    answer);
                };
                ties_of(*self).all->wait({is_ready, until, go_on});
            });
    }
    if (!driver_->is_common() && !driver_->inside() && !driver_->closed()) {
        // Only the member knows its addresses to join by.
        const std::optional<std::string> name = member_named(*driver_, peer);
        if (name && *name != peer) return when_peer(*name, what, timeout_ms, std::move(done));
    }
    done = driver_->outward(std::move(done));
    if (!driver_->closed()) {
        // After the common area, wait for the other areas. Files come last.
        done = [weak = std::weak_ptr(driver_), peer = std::string(peer), what,
                done = std::move(done),
                until = driver_->now().after_ms(timeout_ms)](const result<void>& common) {
            auto engine = weak.lock();
            if (!common || !engine) return done(common);
            const std::optional<std::string> known = member_named(*engine, peer);
            auto name = engine->with_open_core([&](core& c) -> result<std::string> {
                if (known) return *known;
                return c.links.peers.find(peer).map(
                    [&](peer_id id) { return c.links.peers[id].name; });
            });
            if (!name) return done(fail(name.error()));
            auto then = [all = ties_of(*engine).all, area = engine->area(), member = *name, what,
                         until, done](const result<void>& changes) {
                if (!changes) return done(changes);
                if (what != peer_wait::until_it_has_all)
                    return done(area.empty() ? local_member_of(*all).work().check_all_served()
                                             : changes);
                local_member_of(*all).work().when_peer_has_rest(member, area, until, done);
            };
            if (!engine->is_common()) return then({});
            when_peer_in_areas(*ties_of(*engine).all, local_member_of(*engine).detours(), *name,
                               what, until, then);
        };
    }
    once_linked(*this,
                [peer = std::string(peer), what, timeout_ms, done = std::move(done)](
                    replica& linked) { linked.when_peer_now(peer, what, timeout_ms, done); });
}

void replica::when_peer_now(std::string_view peer, peer_wait what, std::int64_t timeout_ms,
                            std::function<void(result<void>)> done) {
    auto found = peer_of(peer);
    const std::optional<std::string> name = member_named(*driver_, peer);
    if (!found && (!name || driver_->options().is_device())) return done(fail(found.error()));
    auto asked = driver_->with_open_core([&](core& c) -> result<void> {
        instant now = driver_->now();
        const instant until = now.after_ms(timeout_ms);
        if (found) {
            // An address that was never reached may be that of a listed member.
            const bool is_relayed = name && driver_->is_common() && may_be_relayed(c, *name);
            c.wait_for_peer({*found, is_relayed ? *name : ""}, what, now, until, std::move(done));
            return {};
        }
        c.wait_for_peer({.member = *name}, what, now, until,
                        [done, unknown = found.error()](const result<void>& outcome) {
                            if (outcome || outcome.error().code != errc::not_held)
                                return done(outcome);
                            done(
                                fail(unknown.code, unknown.detail + "; " + outcome.error().detail));
                        });
        return {};
    });
    if (!asked) done(asked);
}

result<void> replica::wait_for_peer(std::string_view peer, peer_wait what,
                                    std::int64_t timeout_ms) {
    return blocking_call<void>(
        *driver_, [&](auto answer) { when_peer(peer, what, timeout_ms, std::move(answer)); });
}

} // namespace weft
