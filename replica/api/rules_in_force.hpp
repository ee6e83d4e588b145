#pragma once
#include "replica/api/replica.hpp"
#include "resolve/rules.hpp"

#include <functional>
#include <string>
#include <vector>

namespace weft {

// What rules_of gives.
struct rules_in_force {
    rules all;              // with their revision, and the functions that are missing
    bool overrides = false; // this replica was given other rules, and the stored ones hold
    std::vector<std::string> warnings = {}; // as replica_status::rule_warnings
};
// The conflict rules by which this member or device reads.
[[nodiscard]] result<rules_in_force> rules_of(replica& any_area);

// Stores rules in the cluster, under the next revision. All members, devices and restored backups then read
// by them, whatever their options say. No rules at all are a revision, too. Functions are stored by name, so
// each process must also have them in its `conflict_rules`. The rules are in force here when this returns.
//
//   errors  forbidden: on a device. outdated, unreachable: the state of the cluster is not here yet.
//           over_limit: they take more than limits::value_bytes_max
result<commit> set_rules(replica& any_area, const rules& fresh);

// A register that would read differently under other rules.
struct changed_reading {
    std::string area;
    std::vector<std::string> path; // the key, then fields
    std::vector<value> now;        // none: it is absent
    std::vector<value> then;
};
// What preview_rules gives.
struct rules_preview {
    std::uint64_t revision = 0;              // that set_rules would store
    std::uint64_t changed = 0;               // registers that would read differently
    std::vector<changed_reading> first = {}; // up to 100 of them
    std::uint64_t waiting_now = 0;           // conflicts that wait for a person
    std::uint64_t waiting_then = 0;
    std::vector<std::string> missing_functions = {}; // that this process would lack
    std::vector<std::string> unread_areas = {};      // that have stopped, or are not here yet
};
// What set_rules would change in all areas that this replica holds. It writes nothing, opens each area in
// turn, and holds up no writer.
[[nodiscard]] result<rules_preview> preview_rules(replica& any_area, const rules& fresh);

// Replaces replica_options::conflict_rules of a running member or device, in all its areas, as a restart with
// these options would. So a member stores them for the cluster, unless that has other rules than the former
// options; then `fresh` only supplies functions. The new rules also decide the conflicts that are there.
// Indexes, live results, subscribers and the audit trail follow, and frozen states keep the old rules.
//
//   cost    reads and writes of an area wait for one pass over its keys in memory, or over all its keys if a
//           rule has a bound
//   errors  closed; as all calls that wait, it is refused inside a transaction
result<void> adopt_rules(replica& any_area, rules fresh);
// The same without waiting; `done` is called once, on the loop, or at once if the replica is closed.
void adopt_rules(replica& any_area, rules fresh, std::function<void(result<void>)> done);

} // namespace weft
