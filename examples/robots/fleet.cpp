// Plays a day of a fleet: a depot and five robots, in a tree over radios with TLS. Two robots claim one task,
// a relay dies, and the depot is restored from a backup. docs/fleet-tutorial.md explains it.
#include "examples/robots/fleet.hpp"

#include "examples/radio/transport.hpp"
#include "recovery/archive/backup.hpp" // installed below <weft/…>, as the next two
#include "recovery/archive/restore.hpp"
#include "transport/tls_keys.hpp"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <random>
#include <thread>

namespace {

using namespace fleet;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto patience = 5min;

template <class Condition>
void wait_until(const std::string& what, Condition holds) {
    for (const auto end = std::chrono::steady_clock::now() + patience; !holds();) {
        if (std::chrono::steady_clock::now() > end) throw std::runtime_error("never: " + what);
        std::this_thread::sleep_for(50ms);
    }
}

weft::durable_replica open_member(const fs::path& place, const std::string& name,
                                  radio::modem& modem) {
    weft::replica_options options = member_options(name, "tls+radio:");
    options.transports["radio"] = over_radio(modem);
    options.tls = {.secret = (place / "fleet.secret").string()};
    // A real robot logs the events, which tell of each lost link.
    return weft::open_replica((place / name).string(), options, [](const weft::log_event&) {})
        .value();
}

void set_power(radio::modem& modem, bool is_on) {
    std::promise<void> done;
    modem.post([&] {
        modem.set_power(is_on);
        done.set_value();
    });
    done.get_future().wait();
}

// The members that `name` has a link with, except `above`.
std::set<std::string> below(const weft::cluster_status& cluster, const std::string& name,
                            const std::string& above) {
    std::set<std::string> out;
    for (const auto& [one, other] : cluster.open_links) {
        if (one == name && other != above) out.insert(other);
        if (other == name && one != above) out.insert(one);
    }
    return out;
}

void print_tree(const weft::cluster_status& cluster, const std::string& name,
                const std::string& above, const std::string& indent) {
    std::cout << indent << name << '\n';
    for (const std::string& child : below(cluster, name, above))
        print_tree(cluster, child, name, indent + "    ");
}

// Waits until the depot reaches so many robots by as many links, and prints that tree.
weft::cluster_status show_tree(const weft::replica& depot, std::ptrdiff_t robots) {
    weft::cluster_status cluster;
    wait_until("the links form a tree", [&] {
        cluster = depot.cluster().value();
        const auto reached = std::ranges::count_if(cluster.members, [](const auto& one) {
            return one.state == weft::member_state::linked ||
                   one.state == weft::member_state::relayed;
        });
        return reached == robots && std::ssize(cluster.open_links) == robots &&
               below(cluster, "depot", "").size() <= 2;
    });
    print_tree(cluster, "depot", "", "    ");
    return cluster;
}

void restore_depot(const fs::path& place) {
    const std::string backups = (place / "backups").string();
    const std::string directory = (place / "restored").string();
    const weft::restore_report restored = weft::restore(backups, directory, {}).value();

    weft::replica_options options{.name = "depot", .cluster = restored.cluster};
    options.resolvers = {weft::custom<bid>("nearest", nearest)};
    const auto depot = weft::open_replica(directory, options).value();
    if (restored.former_plan) depot->set_topology(*restored.former_plan).value();

    std::cout << "the restored depot reads: " << owner_of(*depot, "task:1")
              << " has the task, and the speed limit is "
              << map_of(*depot).get("tile:3,4").value().value().speed_limit << '\n';
}

void play(const fs::path& place, std::map<std::string, radio::modem>& radios) {
    std::map<std::string, weft::durable_replica> all;
    for (auto& [name, modem] : radios) all.emplace(name, open_member(place, name, modem));
    weft::replica& depot = *all.at("depot");
    for (auto& [name, member] : all) member->wait_until_synced("", patience).value();
    wait_until("all have joined", [&] { return depot.cluster().value().members.size() == 6; });
    plan_tree(depot);
    tasks_of(depot).put("task:1", {"Fetch pallet 7"}).value();
    for (auto& [name, member] : all) {
        if (name != "depot")
            depot.wait_for_peer(name, weft::peer_wait::until_it_has_all, patience).value();
    }
    std::cout << "five robots have joined; links outside the tree close after 10 s" << '\n';

    for (const auto& [name, metres, obstacle, speed] :
         {std::tuple("r4", 12, "oil", 5), std::tuple("r5", 40, "box", 30)}) {
        set_power(radios.at(name), false);
        claim(*all.at(name), "task:1", metres);
        report(*all.at(name), "tile:3,4", obstacle, speed);
        std::cout << "out of range, " << name << " claims the task from " << metres << " m, sees "
                  << obstacle << ", and sets the speed limit " << speed << '\n';
    }
    for (const char* name : {"r4", "r5"}) set_power(radios.at(name), true);
    for (const char* name : {"r4", "r5"}) all.at(name)->network_changed();
    for (const auto& member : all) {
        wait_until("all read the same", [&] {
            const tile seen = map_of(*member.second).get("tile:3,4").value().value_or(tile());
            return owner_of(*member.second, "task:1") == "r4" && seen.obstacles.size() == 2 &&
                   seen.speed_limit == 5;
        });
    }
    std::cout << "back in range, all read: r4 has the task, the tile has both obstacles, and its "
                 "speed limit is 5"
              << '\n';

    const weft::cluster_status tree = show_tree(depot, 5);
    std::string relay;
    for (const std::string& name : below(tree, "depot", "")) {
        if (relay.empty() && !below(tree, name, "depot").empty()) relay = name;
    }
    const std::string behind = *below(tree, relay, "depot").begin();
    set_power(radios.at(relay), false); // so it says no goodbye
    all.erase(relay);
    std::cout << "the relay " << relay << " dies, and " << behind << " reports a ladder" << '\n';
    report(*all.at(behind), "tile:9,9", "ladder", 0);
    wait_until("the depot hears of it",
               [&] { return map_of(depot).get("tile:9,9").value().has_value(); });
    std::cout << "the depot has the report; the fleet has gone round " << relay << '\n';
    show_tree(depot, 4);

    weft::back_up(depot, (place / "backups").string()).value();
}

} // namespace

int main() {
    std::cout << std::unitbuf; // each line shows at once, also in a pipe
    const fs::path place =
        fs::temp_directory_path() / ("weft-fleet-" + std::to_string(std::random_device()()));
    fs::create_directory(place);
    std::ofstream(place / "fleet.secret") << weft::new_tls_secret();
    fs::permissions(place / "fleet.secret", fs::perms::owner_read | fs::perms::owner_write);

    radio::air air; // it and the radios outlive the replicas
    std::map<std::string, radio::modem> radios;
    for (const char* name : {"depot", "r1", "r2", "r3", "r4", "r5"}) radios.try_emplace(name, air);
    std::thread event_loop([&air] { air.run(); });
    int status = 0;
    try {
        play(place, radios);
        restore_depot(place);
    } catch (const std::exception& why) {
        std::cerr << why.what() << '\n';
        status = 1;
    }
    air.stop();
    event_loop.join();
    fs::remove_all(place);
    return status;
}
