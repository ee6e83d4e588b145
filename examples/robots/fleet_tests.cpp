// Tests of the fleet on simulated machines. They need no radio, no disk and no waiting.
#include "examples/robots/fleet.hpp"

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
