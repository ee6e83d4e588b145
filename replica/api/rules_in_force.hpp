#pragma once
#include "replica/api/replica.hpp"
#include "resolve/rules.hpp"

#include <functional>

namespace weft {

// Replaces replica_options::conflict_rules of a running member or device, in all its areas, until it closes.
// The new rules also decide the conflicts that are there. Indexes, live results, subscribers and the audit
// trail follow, and frozen states keep the old rules. Other replicas keep theirs, too; health warns while
// they differ.
//
//   cost    reads and writes of an area wait for one pass over its keys in memory, or over all its keys if a
//           rule has a bound
//   errors  closed; as all calls that wait, it is refused inside a transaction
result<void> adopt_rules(replica& any_area, rules fresh);
// The same without waiting; `done` is called once, on the loop, or at once if the replica is closed.
void adopt_rules(replica& any_area, rules fresh, std::function<void(result<void>)> done);

} // namespace weft
