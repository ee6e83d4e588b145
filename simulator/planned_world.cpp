#include "simulator/planned_world.hpp"

#include "base/reserved_key.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/primary_copy.hpp"
#include "topology/cost.hpp"
#include "topology/link_graph.hpp"

#include <algorithm>

namespace weft::sim {

planned_world::planned_world(const spread_scenario& what, bool for_traffic)
    : what_(what), for_traffic_(for_traffic), patience_ms_(what.lines.empty() ? 60'000 : 600'000),
      world_({.seed = what.seed, .network = {.loss = what.loss_percent / 100.0}}) {
    for (const member& m : what_.members) by_name_[m.name] = &m;
    world_.network().traits_of = [this](const std::string& from, const std::string& to) {
        return traits_of(from, to);
    };
}

std::string planned_world::area_of(const std::string& partial) const {
    return for_traffic_ ? "site:" + std::to_string(by_name_.at(partial) - what_.members.data())
                        : "";
}

result<void> planned_world::check() const {
    if (what_.members.size() > spread_members_max) {
        return fail(errc::over_limit, "a simulation has at most " +
                                          std::to_string(spread_members_max) + " members, not " +
                                          std::to_string(what_.members.size()));
    }
    if (what_.megabytes_per_s == 0)
        return fail(errc::invalid_argument, "megabytes_per_s is 0: no link would carry anything");
    std::vector<std::string> names{what_.from, what_.dies};
    for (const scenario_line& one : what_.lines) {
        names.insert(names.end(), {one.member, one.to});
        if (one.break_s > 0 && one.break_s >= one.break_every_s)
            return fail(errc::invalid_argument,
                        "the line of '" + one.member + "' needs a break_every_s above its break_s");
    }
    std::erase(names, "");
    for (const scenario_writer& one : what_.writers) names.push_back(one.member);
    for (const scenario_reach& one : what_.reach) {
        names.insert(names.end(), {one.member, one.to});
        if (one.until_s > 0 && one.until_s <= one.from_s)
            return fail(errc::invalid_argument,
                        "the reach of '" + one.member + "' needs an until_s above its from_s");
    }
    for (const std::string& name : names) {
        if (!by_name_.contains(name))
            return fail(errc::invalid_argument, "no member is named '" + name + "'");
    }
    return check_possible(what_.members, what_.shape);
}

sim_network::link_traits planned_world::traits_of(const std::string& from,
                                                  const std::string& to) const {
    bool same_region = by_name_.at(from)->region == by_name_.at(to)->region;
    double delay_ms = same_region ? what_.delay_ms : what_.region_delay_ms;
    double bytes_per_s = 1e6 * what_.megabytes_per_s;
    double loss = 0;
    for (const scenario_line& one : what_.lines) {
        if (!one.connects(from, to)) continue;
        delay_ms += one.delay_ms;
        if (one.kbit_per_s > 0) bytes_per_s = std::clamp(125 * one.kbit_per_s, 1.0, bytes_per_s);
        loss = std::max(loss, one.loss_percent / 100);
    }
    return {static_cast<std::int64_t>(delay_ms * 1'000), 0, static_cast<std::int64_t>(bytes_per_s),
            loss};
}

result<std::size_t> planned_world::start() {
    if (auto good = check(); !good) return fail(good.error());
    auto made = plan(what_.members, what_.shape, 0);
    return made ? start_all(*made) : fail(made.error());
}

// The first member has the whole list. Each other one joins through its neighbour on the way to the
// first.
result<std::size_t> planned_world::start_all(const link_plan& made) {
    constexpr std::int64_t settling_ms = 15'000;
    auto origin = static_cast<std::size_t>(
        what_.from.empty() ? 0 : by_name_.at(what_.from) - what_.members.data());
    if (what_.members[origin].name == what_.dies)
        return fail(errc::invalid_argument,
                    "the member that writes cannot be the one that is killed");
    link_graph graph(what_.members, made);
    link_graph::ways ways;
    graph.find_ways(origin, ways);
    std::uint32_t hops = 0;
    for (std::size_t next : ways.order) {
        if (ways.hops[next] != hops) { // all that are equally far join at once
            if (auto joined = all_joined(); !joined) return fail(joined.error());
            hops = ways.hops[next];
        }
        const member& m = what_.members[next];
        replica_options options{.name = m.name, .region = m.region, .sync = sync_policy::interval};
        if (m.partial) options.hold = {area_of(m.name)};
        if (m.metered) options.line = line_kind::metered;
        if (!for_traffic_ && std::ranges::any_of(what_.members, &member::metered))
            options.packed = codec::none; // so that frames can be read
        if (next != origin) options.join = {"sim:" + what_.members[ways.before[next]].name};
        host& one = world_.add(std::move(options), !m.url.empty());
        if (auto started = one.start(); !started) return fail(started.error());
        if (next != origin) continue;
        if (auto listed = list_all(one); !listed) return fail(listed.error());
    }
    if (auto joined = all_joined(); !joined) return fail(joined.error());
    // Some links are needed only while members join. So the links are checked twice, with a pause in
    // which those are given up.
    bool linked = false;
    for (int attempt = 0; attempt < 2; ++attempt) {
        linked_ = 0;
        linked = world_.run_until([&] { return all_linked(made) && world_.equal(); }, patience_ms_);
        if (attempt == 0) world_.run_ms(settling_ms);
    }
    if (!linked) return fail(errc::timed_out, "the members did not link as planned");
    if (what_.reach.empty()) return origin;
    follow_reach(0);
    world_.run_ms(4 * settling_ms); // the members lose links, and try others
    return origin;
}

void planned_world::follow_reach(std::uint32_t second) {
    if (what_.reach.empty()) return;
    std::vector<planned_link> dials;
    for (const scenario_reach& one : what_.reach) {
        if (second < one.from_s || (one.until_s > 0 && second >= one.until_s)) continue;
        dials.push_back({one.member, one.to});
        if (!one.one_way) dials.push_back({one.to, one.member});
    }
    if (std::exchange(dials_, dials) != dials) world_.set_reach(dials);
}

result<void> planned_world::all_joined() {
    bool done = world_.run_until(
        [&] {
            while (joined_ < world_.all().size() &&
                   !(*world_.all()[joined_])->status()->awaits_state)
                ++joined_;
            return joined_ == world_.all().size();
        },
        patience_ms_);
    if (done) return {};
    return fail(errc::timed_out,
                "'" + world_.all()[joined_]->name() +
                    "' did not join; its line may be too slow for a Hello, or break too often");
}

result<void> planned_world::list_all(host& first) {
    return driver_of(*first).with_core([&](core& c) -> result<void> {
        std::vector<catalogue_write> writes = writes_of(what_.shape);
        for (const member& m : what_.members) {
            member_settings states{m.url, m.region};
            if (m.partial) states.partial = states.observer = true;
            if (m.metered) states.metered = states.observer = true;
            auto more = writes_of(m.name, states, true);
            auto cost = writes_of(m.name, {{}, {}, m.cost}, false);
            writes.insert(writes.end(), more.begin(), more.end());
            writes.insert(writes.end(), cost.begin(), cost.end());
        }
        return c.data.changes.make(first->wall_ms(), [&] {
            auto done = c.common->member_registration.write_catalogue(writes);
            return done ? list_voters(c) : done;
        });
    });
}

// Members that elect a primary have links with each other, too.
result<void> planned_world::list_voters(core& c) const {
    primary_record listed;
    listed.at.index = 1;
    for (const member& m : what_.members) {
        if (m.votes) listed.wanted.push_back(m.name);
    }
    if (listed.wanted.empty()) return {};
    std::string content = encode_record(listed);
    return c.data.changes.write_reserved(primary_key,
                                         {{record_of_primary}, value::of_bytes(as_bytes(content))});
}

// Whether every member has its planned links. A later call goes on at the first member that lacked one.
bool planned_world::all_linked(const link_plan& made) {
    while (linked_ < world_.all().size()) {
        host& one = *world_.all()[linked_];
        auto status = one->status();
        std::size_t up = 0;
        for (const peer_status& peer : status->peers)
            up += peer.state == peer_state::active && made.linked(one.name(), peer.name) ? 1 : 0;
        if (up < made.neighbours(one.name()).size()) return false;
        ++linked_;
    }
    return true;
}

} // namespace weft::sim
