// The calls of `replica` about forks.
#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/api/replica.hpp"
#include "replica/links/limits.hpp"
#include "replica/member/area_host.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

namespace weft {
namespace {

// `giver` has an answer only if that member has no link with this one.
void begin_reset(driver& engine, const reset_options& asked, const poll_outcome& giver,
                 const std::function<void(result<reset_summary>)>& done) {
    if (engine.closed()) return done(fail(engine.why_closed()));
    for (const auto& [name, given] : giver.answers) {
        if (!given && given.error().detail != no_way_to(name).detail)
            return done(fail(errc::unreachable, "'" + name + "' is not linked with this member: " +
                                                    given.error().detail));
    }
    engine.run().post([weak = engine.weak_from_this(), asked, done, lease = giver.lease] {
        auto self = weak.lock();
        if (!self || self->closed()) return done(fail(errc::closed, "the replica is closed"));
        host_of(*self).resets().reset(
            asked, [done, lease](result<reset_summary> outcome) { done(std::move(outcome)); });
    });
}

} // namespace

result<reset_summary> replica::reset(const reset_options& asked) {
    return blocking_call<reset_summary>(*driver_,
                                        [&](auto answer) { reset(asked, std::move(answer)); });
}

void replica::reset(reset_options asked, std::function<void(result<reset_summary>)> done) {
    once_linked(*this, [asked = std::move(asked),
                        done = driver_->outward(std::move(done))](replica& linked) {
        driver& engine = driver_of(linked);
        if (engine.closed()) return done(fail(engine.why_closed()));
        ask_members(engine, relayed_among(engine, {asked.from}), detour_purpose::call,
                    limits::detour_open_ms_max, [&engine, asked, done](const poll_outcome& giver) {
                        begin_reset(engine, asked, giver, done);
                    });
    });
}

result<std::vector<void_change>> replica::void_changes() {
    return blocking_call<std::vector<void_change>>(
        *driver_, [&](auto answer) { void_changes(std::move(answer)); });
}

void replica::void_changes(std::function<void(result<std::vector<void_change>>)> done) {
    driver_->post_while_open(std::move(done), [](const auto& engine, const auto& answer) {
        answer(host_of(*engine).resets().listed());
    });
}

result<std::uint64_t> replica::settle_void(void_action what, const std::vector<dot>& which) {
    return blocking_call<std::uint64_t>(
        *driver_, [&](auto answer) { settle_void(what, which, std::move(answer)); });
}

void replica::settle_void(void_action what, std::vector<dot> which,
                          std::function<void(result<std::uint64_t>)> done) {
    auto settle = [what, which = std::move(which), done = std::move(done)](replica& area) {
        driver_of(area).post_while_open(
            done, [what, which](const auto& engine, const auto& answer) {
                mender& mends = host_of(*engine).resets();
                what == void_action::retry ? mends.retry(which, answer) : answer(mends.drop(which));
            });
    };
    const bool asks_member = what == void_action::retry && driver_->options().is_device();
    asks_member ? once_linked(*this, settle) : settle(*this);
}

} // namespace weft
