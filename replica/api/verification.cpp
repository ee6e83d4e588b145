#include "replica/api/verification.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/links/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

using verification_callback = std::function<void(result<verification>)>;

struct verify_plan {
    std::vector<digests::compared_peer> all;
    std::size_t expected = 0; // the first so many are never left out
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
        } else if (one.over.error().detail == "not linked") {
            one.over.error().detail += ": " + given.error().detail;
        }
    }
}

void compare_with_all(driver& engine, const verify_plan& plan, const detour_lease& lease,
                      const verification_callback& done) {
    auto sort_out = [expected = plan.expected, lease, done](std::vector<peer_verification> all) {
        verification out;
        for (std::size_t at = 0; at < all.size(); ++at)
            (at < expected || all[at].outcome ? out.peers : out.left_out)
                .push_back(std::move(all[at]));
        done(std::move(out));
    };
    const auto asked = engine.with_open_core([&](core& c) -> result<void> {
        c.links.digests.verify(plan.all, engine.now().after_ms(limits::check_ms_max), sort_out);
        return {};
    });
    if (!asked) done(fail(asked.error()));
}

void verify_now(driver& engine, const verify_options& how, const verification_callback& done) {
    const std::optional<std::string> member = member_named(engine, how.peer);
    auto plan = engine.with_open_core([&](core& c) { return plan_verification(c, how, member); });
    if (!plan) return done(fail(plan.error()));
    std::vector<std::string> unlinked;
    for (const digests::compared_peer& one : plan->all) {
        if (!one.over && !how.only_linked) unlinked.push_back(one.name);
    }
    // The engine's own core keeps the callback.
    ask_members(engine, relayed_among(engine, std::move(unlinked)), detour_purpose::call,
                limits::detour_open_ms_max,
                [&engine, plan = std::move(*plan), done](const poll_outcome& asked) mutable {
                    take_detours(plan, asked);
                    compare_with_all(engine, plan, asked.lease, done);
                });
}

} // namespace

void verify_members(replica& area, verify_options how, verification_callback done) {
    once_linked(area, [how = std::move(how), done = area.engine().outward(std::move(done))](
                          replica& linked) { verify_now(linked.engine(), how, done); });
}

result<verification> verify_members(replica& area, const verify_options& how) {
    return blocking_call<verification>(
        area.engine(), [&](auto answer) { verify_members(area, how, std::move(answer)); });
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
