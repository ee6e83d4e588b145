#pragma once
#include "recovery/archive/archiver.hpp"
#include "recovery/repair.hpp"
#include "replica/api/replica.hpp"
#include "simulator/disk.hpp"
#include "simulator/network.hpp"
#include "simulator/time.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft::sim {

// A running hash of all that happens, so that two runs of one seed can be compared.
class trace {
public:
    // Adds a number to the hash.
    void add(std::uint64_t number);
    // Adds bytes to the hash.
    void add(byte_view data);
    // The hash of all that was added.
    [[nodiscard]] std::uint64_t hash() const { return hash_; }

private:
    std::uint64_t hash_ = 0;
};

// What all machines of a world share.
struct surroundings {
    sim_timeline& all;
    sim_network& net;
    random_generator& random;
    trace& happened;
    bool print = false; // every event
    // Whether the test may make a blocking call now. Empty: never.
    std::function<bool()> may_block = {};
};

// A change, as a subscriber of all keys saw it.
struct seen_change {
    dot first;
    hlc stamp;
    bool local = false;
};

// One machine with a disk, on which a replica runs, dies and starts again. The replica is production code;
// only its environment is simulated. Everything outside the process outlives it: the directory, and the error
// of the clock.
class host {
public:
    // `machine` is the name in the network. The member may have another name.
    host(surroundings& around, std::string machine, replica_options options);
    // Kills the process as a power cut does, if one is up.
    ~host();
    host(const host&) = delete;
    host& operator=(const host&) = delete;

    // Starts a process, which opens the replica.
    result<void> start();
    // Closes the replica cleanly, and ends the process.
    result<void> stop();
    // Repairs the directory. No process may be up.
    result<repair_report> repair(bool dry_run = false);
    // Kills the process. With `power_lost`, unsynced writes may be lost. Not from inside a task of this host.
    void kill(bool power_lost);

    // The process gets no processor until `resume`.
    void pause();
    // Ends a pause.
    void resume();
    // Whether a process is up.
    [[nodiscard]] bool up() const { return process_ != nullptr; }
    // Whether the process is paused.
    [[nodiscard]] bool paused() const;
    // Whether a process is up, is not paused, and has a disk that works.
    [[nodiscard]] bool active() const { return up() && !paused() && !failed_; }

    // The replica. A process must be up.
    [[nodiscard]] replica& operator*() const;
    // The replica, for calls. A process must be up.
    [[nodiscard]] replica* operator->() const { return &**this; }

    // The machine's name in the network.
    [[nodiscard]] const std::string& name() const { return machine_; }
    // The options for the next start.
    [[nodiscard]] replica_options& options() { return options_; }
    // The options for the next start.
    [[nodiscard]] const replica_options& options() const { return options_; }
    // Sets how the replica reaches an archive, from the next start on.
    void set_archive(archive_environment environment) { archive_ = std::move(environment); }
    // The machine's disk.
    [[nodiscard]] sim_directory& directory() { return *directory_; }
    // Puts another disk into the machine. No process may be up.
    void replace_directory(std::unique_ptr<sim_directory> other);
    // Sets by how much the machine's wall clock is off.
    void set_skew_ms(std::int64_t skew_ms);
    // Sets how many microseconds the wall clock gains in a second, from the next start on.
    void set_drift_ppm(std::int64_t drift_ppm) { drift_ppm_ = drift_ppm; }
    // Sets the fault of the disk, or removes it with nullopt.
    void set_disk_fault(std::optional<sim_fault> fault);
    // Whether a fault of the disk is set.
    [[nodiscard]] bool disk_fault() const { return disk_fault_; }
    // Sets the range from which the duration of each sync_later is drawn.
    void set_sync_ms(std::int64_t least, std::int64_t most) {
        sync_ms_min_ = least;
        sync_ms_max_ = most;
    }

    // The operations that the replica has applied. Like `durable`, `digest`, `check_invariants`, `read_log`
    // and `seen`, it covers only the common area.
    [[nodiscard]] version_vector applied() const;
    // The operations that are durable, according to the replica's own status.
    [[nodiscard]] version_vector durable() const;
    // The digest of the replica's state.
    [[nodiscard]] state_digest digest() const;
    // Aborts the program if the replica's history is inconsistent.
    void check_invariants() const;
    // What read_log gives: all runs of the log in order, including those that the replica has dropped.
    // read_log also works while no process is up, and changes nothing.
    struct kept_runs {
        std::uint64_t first = 0; // index of the first of them
        std::vector<bytes> all;
    };
    // Reads all runs of the log: see kept_runs.
    [[nodiscard]] result<kept_runs> read_log();

    // The events of all processes that ran on this host, in order.
    [[nodiscard]] const std::vector<log_event>& events() const { return events_; }
    // How many of `events` have that name.
    [[nodiscard]] std::size_t count(std::string_view what) const;
    std::function<void(const log_event&)> on_event; // called for each, inside the host's tasks
    // Whether the disk has failed. Then the process must be killed.
    [[nodiscard]] bool failed() const { return failed_; }

    // How many runs the log had when the present process started.
    [[nodiscard]] std::uint64_t runs_at_start() const { return runs_at_start_; }
    // The changes that the subscribers of the present process were notified of.
    [[nodiscard]] const std::vector<seen_change>& seen() const { return seen_; }

private:
    struct process;

    surroundings& around_;
    std::string machine_;
    replica_options options_;
    random_generator random_;
    std::unique_ptr<sim_directory> directory_;
    archive_environment archive_;
    std::unique_ptr<process> process_;
    std::vector<log_event> events_;
    std::vector<seen_change> seen_;
    std::uint64_t runs_at_start_ = 0;
    std::int64_t skew_ms_ = 0;
    std::int64_t drift_ppm_ = 0;
    std::int64_t sync_ms_min_ = 0;
    std::int64_t sync_ms_max_ = 3;
    bool failed_ = false;
    bool disk_fault_ = false;
};

// The identity for a new directory with that inode number.
[[nodiscard]] directory_facts fresh_facts(std::uint64_t inode);

} // namespace weft::sim
