#pragma once
#include "election/primary_settings.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace weft {

// A member that votes in the election of the primary.
struct voter_status {
    std::string name;
    bool self = false;
    bool linked = false; // with this replica; between two voters, also through relays
    // This replica is no voter, and has no link with that one, which is not known to be away.
    bool relayed = false;
    std::string via = {}; // the first relay, if votes pass through others
};

// The jobs of one name at this replica: replica::while_primary.
struct job_status {
    std::string name;
    bool is_running = false;
    std::uint32_t failures = 0; // in a row
    std::string failure = {};   // the text of the last one
    bool is_stuck = false;      // its thread still runs, although its time to stop is over
    bool is_fenced = false;     // all of them are

    // Compares all fields.
    bool operator==(const job_status&) const = default;
};

// The primary of the cluster, as this replica knows it.
struct primary_status {
    bool enabled = false; // the cluster wants one: replica::enable_primary
    std::string name;     // empty: nobody is the primary now
    // This replica is the primary, has caught up with the other members, and a majority of the voters
    // confirmed it just now.
    bool here = false;
    bool heard = false; // this replica is a voter, and hears the primary
    // The fencing token: the highest term in which somebody was the primary.
    std::uint64_t token = 0;
    std::uint64_t since_ms = 0; // Unix milliseconds
    std::string why;            // why `name` is the primary, or why nobody is
    std::vector<voter_status> voters;
    std::vector<std::string> waiting; // members that are to vote, and do not yet
    primary_settings settings;
    std::vector<failover> past;  // the latest elections, newest first
    std::uint64_t elections = 0; // how many there were in all
    // These two are as in primary_record.
    std::string runbook;
    bool runbook_runs = false;
    std::vector<job_status> jobs = {}; // of this replica, by name
    std::string url = {};              // replica_options::service_url of the member `name`
};

// The callback of replica::on_primary_change.
using primary_callback = std::function<void(const primary_status&)>;

// The relay without which this voter would reach no majority of the voters; empty if there is none.
[[nodiscard]] std::string sole_relay(const primary_status& status);
// What that means, and the remedy, for people.
[[nodiscard]] std::string sole_relay_warning(const std::string& relay);

} // namespace weft
