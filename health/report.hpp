#pragma once
#include "replica/types/primary_status.hpp"
#include "replica/types/recovery_targets.hpp"
#include "replica/types/status.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// How bad a finding is.
enum class health_level : std::uint8_t { pass, warn, fail };
// "pass", "warn" or "fail".
[[nodiscard]] std::string_view to_string(health_level level);

// The outcome of one check.
struct health_finding {
    std::string name; // "disk", "peer:oslo"
    health_level level = health_level::pass;
    // The finding is about this node, and a failure makes the node unready. Trouble of other nodes never
    // does.
    bool own = false;
    std::string text;               // for people: what, and the remedy
    std::optional<double> observed; // the measured value
    std::string unit;               // the unit of `observed`
    std::string group = {};         // the group of an application's check

    // Whether it is a failure of this node.
    [[nodiscard]] bool makes_unready() const { return own && level == health_level::fail; }
};

// The outcomes of all checks of a node.
struct health_report {
    std::vector<health_finding> findings; // in a fixed order
    // The worst level. Trouble of other nodes counts as a warning at most.
    [[nodiscard]] health_level level() const;
    // Whether this node can serve. Findings with the names in `without` do not count.
    [[nodiscard]] bool ready(const std::vector<std::string>& without = {}) const;
};

// The facts by which a replica's health is judged, beside the application's checks.
struct health_facts {
    replica_status status;
    primary_status primary;
    std::uint64_t disk_free_bytes = 0; // free space on the directory's file system
    std::uint64_t disk_bytes = 0;      // the size of that file system; 0: not known
    std::string draining;              // why the node takes no new clients; empty: it does
    recovery_targets targets = {};
    // With `targets.rpo_s`: the age of the oldest change that neither another region nor the archive has.
    std::uint64_t rpo_ms = 0;
    bool wants_primary = false; // replica_options::primary is set
};
// Why the last attempt to make a backup failed; empty if it did not, or if one was made since.
[[nodiscard]] std::string backup_failure(const replica_status& status);
// Pure: the same facts give the same findings.
[[nodiscard]] std::vector<health_finding> findings_of(const health_facts& now);

} // namespace weft
