#include "replica/areas/area_waits.hpp"

#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

void when_member_is_synced(area_set& areas, std::int64_t timeout_ms, area_answer done) {
    auto is_synced = [&areas] {
        return !areas.member().with_core([](core& c) { return c.data.initial_sync.awaits(); });
    };
    areas.wait(
        {is_synced, areas.now().after_ms(timeout_ms),
         [&areas, done = std::move(done)](bool in_time) {
             if (in_time) return done({});
             if (!areas.is_running() || areas.member().closed())
                 return done(fail(errc::closed, "the replica is closed"));
             done(fail(errc::timed_out,
                       "this replica started empty, and the state of its peers is not here yet: " +
                           areas.member().with_core(
                               [](core& c) { return c.links.peers.why_no_state(); })));
         }});
}

} // namespace

void when_no_state_comes(area_set& areas, std::int64_t timeout_ms, area_answer done) {
    auto is_over = [&areas] {
        return !areas.member().with_core([](core& c) { return c.links.peers.state_comes(); });
    };
    areas.wait(
        {is_over, areas.now().after_ms(timeout_ms), [done = std::move(done)](bool) { done({}); }});
}

void when_area_is_synced(area_set& areas, const std::string& name, std::int64_t timeout_ms,
                         area_answer done) {
    if (name.empty() && areas.hooks().is_device()) return done(areas.hooks().check_read(name));
    if (name.empty()) return when_member_is_synced(areas, timeout_ms, std::move(done));
    auto kept = areas.open(name);
    if (!kept) return done(fail(kept.error()));
    driver* engine = &driver_of(**kept);
    areas.wait(
        {[engine] { return engine->closed() || !ties_of(*engine).awaits; },
         areas.now().after_ms(timeout_ms),
         [&areas, name, kept = *kept, engine, done = std::move(done)](bool in_time) {
             if (engine->closed()) return done(fail(engine->why_closed()));
             if (in_time) return done({});
             bool asked = std::any_of(areas.links().peers().begin(), areas.links().peers().end(),
                                      [](const auto& e) { return e.second.full; });
             std::string why = asked ? "it is on its way" : "no full member is linked";
             if (!asked && areas.hooks().is_device() && areas.is_running())
                 why =
                     areas.member().with_core([](core& c) { return c.links.peers.why_no_state(); });
             done(fail(errc::timed_out,
                       "area '" + name + "' is held, and its state is not here yet: " + why));
         }});
}

} // namespace weft
