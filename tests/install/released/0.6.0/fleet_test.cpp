// The tests of examples/robots/fleet, in one file with the header that they use.

// What a depot and its robots share, and the rules for it. docs/fleet-tutorial.md explains each part.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <weft/weft.hpp>

namespace fleet {

struct bid {
    std::string robot;
    int metres = 0;

    static constexpr auto weft_fields =
        std::tuple(weft::field("robot", &bid::robot), weft::field("metres", &bid::metres));
};

enum class progress : std::uint8_t { open = 0, started = 1, done = 2 };

struct task {
    std::string title;
    std::optional<bid> claim = {};
    progress state = progress::open;

    static constexpr auto weft_fields =
        std::tuple(weft::field("title", &task::title),
                   weft::field("claim", &task::claim).as_whole(), // never half of each bid
                   weft::field("state", &task::state));
};

struct tile {
    std::set<std::string> obstacles = {}; // keeps what all robots have seen
    int speed_limit = 80;

    static constexpr auto weft_fields = std::tuple(weft::field("obstacles", &tile::obstacles),
                                                   weft::field("speed_limit", &tile::speed_limit));
};

inline std::optional<bid> nearest(std::span<const weft::written<bid>> all) {
    auto rank = [](const auto& one) { return std::tie(one.content.metres, one.content.robot); };
    return std::ranges::min(all, {}, rank).content;
}

inline weft::rules conflict_rules() {
    return weft::rules::make(
               {weft::rule_for("task:", &task::claim, weft::custom<bid>("nearest", nearest)),
                weft::rule_for("task:", &task::state, weft::fold_max()),
                weft::rule_for("tile:", &tile::speed_limit, weft::fold_min())})
        .value();
}

// `scheme` is "tls+radio:" on real radios, and "sim:" in tests.
inline weft::replica_options member_options(const std::string& name, const std::string& scheme) {
    weft::replica_options options;
    options.name = name;
    options.listen = {scheme + name};
    options.advertise = scheme + name;
    if (name != "depot") options.join = {scheme + "depot"};
    options.conflict_rules = conflict_rules();
    options.rules_revision = 1; // raise it whenever the rules change
    return options;
}

inline void plan_tree(weft::replica& depot) {
    depot.set_topology({.kind = weft::plan_kind::tree, .hub = "depot", .fan_out = 2}).value();
}

inline auto tasks_of(const weft::replica& member) { return member.documents<task>("task:"); }
inline auto map_of(const weft::replica& member) { return member.collection<tile>("tile:"); }

inline void claim(const weft::replica& robot, const std::string& key, int metres) {
    auto offer = [&](task& one) {
        if (!one.claim || metres < one.claim->metres) one.claim = bid{robot.name(), metres};
    };
    tasks_of(robot).update(key, offer).value();
}

inline void report(const weft::replica& robot, const std::string& key, const std::string& obstacle,
                   int safe_speed) {
    auto mark = [&](tile& one) {
        one.obstacles.insert(obstacle);
        one.speed_limit = std::min(one.speed_limit, safe_speed);
    };
    map_of(robot).upsert(key, mark).value();
}

// Empty while nobody has claimed the task, or the task is not here.
inline std::string owner_of(const weft::replica& member, const std::string& key) {
    const std::optional<task> found = tasks_of(member).get(key).value();
    return found && found->claim ? found->claim->robot : "";
}

} // namespace fleet
// Tests of the fleet on simulated machines. They need no radio, no disk and no waiting.

#include <iostream>
#include <source_location>
#include <weft/simulator.hpp>

using namespace fleet;

namespace {

void expect(bool holds, std::source_location where = std::source_location::current()) {
    if (!holds) throw std::runtime_error("line " + std::to_string(where.line()));
}

void nearest_breaks_ties() {
    const std::vector<weft::written<bid>> bids{{{"r1", 9}}, {{"r2", 9}}, {{"r3", 30}}};
    weft::check_resolver(weft::custom<bid>("nearest", nearest), bids).value();
}

void a_claim_goes_round_a_dead_relay(std::uint64_t seed) {
    weft::sim::simulation world({.seed = seed, .blocking_calls = true});
    std::map<std::string, weft::sim::host*> all;
    for (const char* name : {"depot", "r1", "r2", "r3", "r4"}) {
        all[name] = &world.add(member_options(name, "sim:"));
        all[name]->start().value();
    }
    weft::replica& depot = **all["depot"];
    expect(world.run_until([&] { return depot.cluster().value().members.size() == 5; }));
    plan_tree(depot);
    tasks_of(depot).put("task:1", {"Fetch pallet 7"}).value();
    expect(world.run_until([&] { return world.equal(); }));

    // The robots spread out along two aisles, which meet at the far end. Each reaches only its neighbours.
    world.set_reach({{"r1", "depot"}, {"r3", "r1"}, {"r2", "depot"}, {"r4", "r2"}, {"r3", "r4"}});
    world.run_ms(60'000);
    all["r1"]->kill(true);
    claim(**all["r3"], "task:1", 12);
    claim(**all["r2"], "task:1", 40);
    report(**all["r3"], "tile:3,4", "oil", 5);
    report(**all["r2"], "tile:3,4", "box", 30);

    expect(world.run_until([&] { return world.equal(); }, 120'000));
    for (const char* name : {"depot", "r2", "r3", "r4"}) {
        const tile seen = map_of(**all[name]).get("tile:3,4").value().value();
        expect(owner_of(**all[name], "task:1") == "r3");
        expect(seen.obstacles.size() == 2 && seen.speed_limit == 5);
    }
}

} // namespace

int main() try {
    nearest_breaks_ties();
    for (std::uint64_t seed = 1; seed <= 10; ++seed) a_claim_goes_round_a_dead_relay(seed);
    std::cout << "the fleet's tests have passed\n";
} catch (const std::exception& why) {
    std::cerr << why.what() << '\n';
    return 1;
}
