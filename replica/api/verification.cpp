#include "replica/api/verification.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/links/limits.hpp"
#include "replica/links/stopped_area.hpp"
#include "replica/member/local_member.hpp"

#include <algorithm>
#include <atomic>
#include <set>

namespace weft {
namespace {

using verification_callback = std::function<void(result<verification>)>;

struct verify_plan {
    std::vector<digests::compared_peer> all;
    std::size_t expected = 0;           // the first so many are never left out
    std::set<std::string> reached = {}; // nor are these
};

// `member` is the name that `how.peer` stands for, if the common area knows one.
result<verify_plan> plan_verification(core& c, const verify_options& how,
                                      const std::optional<std::string>& member) {
    if (c.basics.options.is_device())
        return fail(errc::forbidden,
                    "a device cannot ask a member to verify. It compares digests by itself: "
                    "see 'weft status --area AREA'");
    const std::vector<std::string>& holders = c.links.expiry.holders();
    const error unlinked{errc::unreachable, "not linked"};
    if (!how.peer.empty()) {
        auto found = c.links.peers.find(how.peer);
        if (member && (!found || c.links.peers[*found].joins)) found = c.links.peers.find(*member);
        if (found) return verify_plan{c.links.digests.peers_to_compare(*found), 1};
        if (!member || std::ranges::count(holders, *member) == 0) return fail(found.error());
        return verify_plan{{{*member, {}, fail(unlinked)}}, 1};
    }
    verify_plan out{c.links.digests.peers_to_compare(std::nullopt)};
    out.expected = out.all.size();
    for (const std::string& name : holders) {
        if (name != c.name() &&
            std::ranges::count(out.all, name, &digests::compared_peer::name) == 0)
            out.all.push_back({name, {}, fail(unlinked)});
    }
    return out;
}

// The error of a link that should be there says more than that no relay reaches the member either.
void take_detours(verify_plan& plan, const poll_outcome& asked) {
    for (digests::compared_peer& one : plan.all) {
        const auto found = asked.answers.find(one.name);
        if (one.over || found == asked.answers.end()) continue;
        if (const result<member_answer>& given = found->second) {
            one = {one.name, given->id, given->session};
        } else if (given.error().code == errc::not_held || given.error().code == errc::dot_reused) {
            one.over = fail(given.error());
        } else if (one.over.error().detail == "not linked") {
            one.over.error().detail += ": " + given.error().detail;
        }
    }
}

// A member that runs and cannot be compared may differ. The map of links learns of a death later than the
// last relay does.
void note_reached(driver& engine, verify_plan& plan, const std::vector<std::string>& names,
                  const poll_outcome& asked) {
    const std::set<std::string> mapped = relayed_by_map(engine);
    for (const std::string& name : names) {
        const auto found = asked.answers.find(name);
        const error* why =
            found == asked.answers.end() || found->second ? nullptr : &found->second.error();
        const bool has_answered =
            found != asked.answers.end() &&
            (why == nullptr || why->code != errc::unreachable || has_stopped_at(name, *why));
        if (why != nullptr &&
            (why->code == errc::not_held || why->detail.ends_with(no_way_to(name).detail)))
            continue;
        if (has_answered || mapped.contains(name)) plan.reached.insert(name);
    }
}

// One call's comparisons. Linked peers come in a batch of their own, because a link may close while the
// detours open. A batch can end on the caller's thread or on the loop, and each fills other places.
struct verify_run {
    verify_plan plan;
    verification_callback done;
    devices_with_other_rules devices;
    std::vector<peer_verification> outcomes; // in the order of the plan
    std::atomic<int> open_batches = 2;
    std::atomic<bool> has_failed = false;
};

verification sorted_out(verify_run& run) {
    verification out;
    out.other_rules = run.devices;
    for (std::size_t at = 0; at < run.outcomes.size(); ++at) {
        peer_verification& one = run.outcomes[at];
        if (at < run.plan.expected || run.plan.reached.contains(one.peer) || one.outcome ||
            one.outcome.error().code == errc::dot_reused) {
            out.peers.push_back(std::move(one));
        } else if (one.outcome.error().code != errc::not_held) {
            out.left_out.push_back(std::move(one));
        }
    }
    return out;
}

void compare_batch(driver& engine, const std::shared_ptr<verify_run>& run,
                   const std::vector<std::size_t>& places, const detour_lease& lease) {
    auto take = [run, places, lease](std::vector<peer_verification> found) {
        for (std::size_t at = 0; at < found.size(); ++at)
            run->outcomes[places[at]] = std::move(found[at]);
        if (--run->open_batches == 0) run->done(sorted_out(*run));
    };
    std::vector<digests::compared_peer> batch;
    batch.reserve(places.size());
    for (const std::size_t at : places) batch.push_back(run->plan.all[at]);
    const auto asked = engine.with_open_core([&](core& c) -> result<void> {
        for (digests::compared_peer& one : batch) {
            const session* s = one.over ? c.links.sessions.find(*one.over) : nullptr;
            one.other_rules = s != nullptr && c.links.handshake.rules_of_peers().differs(*s);
        }
        c.links.digests.verify(batch, engine.now().after_ms(limits::check_queue_ms_max), take);
        return {};
    });
    if (!asked && !run->has_failed.exchange(true)) run->done(fail(asked.error()));
}

void verify_now(driver& engine, const verify_options& how, const verification_callback& done) {
    const std::optional<std::string> member = member_named(engine, how.peer);
    auto plan = engine.with_open_core([&](core& c) { return plan_verification(c, how, member); });
    if (!plan) return done(fail(plan.error()));
    const auto run = std::make_shared<verify_run>();
    run->plan = std::move(*plan);
    run->done = done;
    if (const device_door* door = local_member_of(engine).door();
        door != nullptr && how.peer.empty())
        run->devices = door->totals().other_rules;
    run->outcomes.resize(run->plan.all.size());
    std::vector<std::size_t> linked;
    std::vector<std::size_t> unlinked;
    std::vector<std::string> to_ask;
    for (std::size_t at = 0; at < run->plan.all.size(); ++at) {
        const digests::compared_peer& one = run->plan.all[at];
        (one.over ? linked : unlinked).push_back(at);
        if (!one.over && !how.only_linked && std::ranges::count(how.skip, one.name) == 0)
            to_ask.push_back(one.name);
    }
    compare_batch(engine, run, linked, {});
    // The engine's own core keeps the callback.
    ask_members(engine, relayed_among(engine, to_ask), detour_purpose::call,
                limits::detour_open_ms_max,
                [&engine, run, unlinked, to_ask](const poll_outcome& asked) {
                    note_reached(engine, run->plan, to_ask, asked);
                    take_detours(run->plan, asked);
                    compare_batch(engine, run, unlinked, asked.lease);
                });
}

} // namespace

void verify_members(replica& area, verify_options how, verification_callback done) {
    once_linked(area, [how = std::move(how), done = driver_of(area).outward(std::move(done))](
                          replica& linked) { verify_now(driver_of(linked), how, done); });
}

result<verification> verify_members(replica& area, const verify_options& how) {
    return blocking_call<verification>(
        driver_of(area), [&](auto answer) { verify_members(area, how, std::move(answer)); });
}

result<std::vector<peer_verification>> replica::verify(std::string_view peer) {
    return blocking_call<std::vector<peer_verification>>(
        *driver_, [&](auto answer) { verify(peer, std::move(answer)); });
}

void replica::verify(std::string_view peer,
                     std::function<void(result<std::vector<peer_verification>>)> done) {
    verify_members(*this, {std::string(peer)},
                   [done = std::move(done)](result<verification> found) {
                       if (!found) return done(fail(found.error()));
                       done(std::move(found->peers));
                   });
}

} // namespace weft
