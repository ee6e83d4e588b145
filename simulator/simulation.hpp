#pragma once
#include "simulator/host.hpp"

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft::sim {

// The machines of a simulation.
using hosts = std::vector<std::unique_ptr<host>>;

// The seed and the network of a simulation.
struct simulation_options {
    std::uint64_t seed = 1;
    sim_network_options network = {};
    bool print = false; // prints the events of all replicas
    // A call that waits, such as `attach` or a write under replica_options::ack, lets virtual time pass until
    // it is done. Without this option, and always in a callback, such calls are refused.
    bool blocking_calls = false;
};

// Replicas on simulated machines, in one thread and in virtual time: real code above a simulated disk,
// clock and network. One seed always gives the same run, so a test of an application fails every time or
// never.
//
//   weft::sim::simulation world({.seed = 7});
//   weft::sim::host& a = world.add({.name = "a"});
//   weft::sim::host& b = world.add({.name = "b", .join = {"sim:a"}});
//   (void)a.start();
//   (void)b.start();
//   (void)a->counter("n").increment();
//   a.kill(true); // the power fails
//   world.run_until([&] { return *b->counter("n").read() == 1; });
class simulation {
public:
    // A simulation without machines.
    explicit simulation(simulation_options options);
    simulation(const simulation&) = delete;
    simulation& operator=(const simulation&) = delete;

    // Adds a machine with the name of the replica. The replica is not started yet. If `listens`, others can
    // dial it at `sim:NAME`. A device never listens, and without a name it takes that of its invitation.
    host& add(replica_options options, bool listens = true);
    // The machine of that name, which must exist.
    [[nodiscard]] host& at(std::string_view name) const;
    // All machines, in the order in which they were added.
    [[nodiscard]] const hosts& all() const { return hosts_; }

    // The network, for partitions and other faults.
    [[nodiscard]] sim_network& network() { return network_; }
    // The virtual time and its events.
    [[nodiscard]] sim_timeline& timeline() { return timeline_; }
    // The virtual time.
    [[nodiscard]] const sim_timeline& timeline() const { return timeline_; }
    // The generator that the seed started.
    [[nodiscard]] random_generator& random() { return random_; }
    // What a host needs that is made without `add`.
    [[nodiscard]] surroundings& around() { return around_; }
    // The virtual time, in milliseconds.
    [[nodiscard]] std::int64_t now_ms() const { return timeline_.now().ms_since({}); }

    // Lets so much virtual time pass.
    void run_ms(std::int64_t ms);
    // Runs until `reached` is true; it is asked every 10 ms. False if that takes more than `ms_max`.
    bool run_until(const std::function<bool()>& reached, std::int64_t ms_max = 60'000);

    // Separates the hosts in `group` from all other hosts, in both directions.
    void partition(std::span<const std::string> group, sim_partition how);
    // Separates one host from all others, as a lost signal does. `heal` ends that.
    void isolate(const host& one);
    // Makes the network sparse: among the hosts that were added so far, only these dials arrive, and all
    // others end as `others` says. List a pair in both orders if each can dial the other. A later call
    // replaces this one, as when radios move; `heal` does not.
    //
    //   world.set_reach({{"till", "office"}, {"van", "office"}});
    void set_reach(const std::vector<planned_link>& dials, sim_reach others = sim_reach::silent);
    // Ends all partitions.
    void heal() { network_.heal_all(); }
    // Whether all hosts that are up have the same vector and digest in each area that they share, none still
    // fetches a file that another has, and no own change of the common area waits for the log.
    [[nodiscard]] bool equal() const;

    // A hash of all that has happened. One seed always gives the same hash.
    [[nodiscard]] std::uint64_t trace_hash() const { return trace_.hash(); }

private:
    random_generator random_;
    sim_timeline timeline_;
    trace trace_;
    sim_network network_;
    surroundings around_;
    hosts hosts_;
};

} // namespace weft::sim
