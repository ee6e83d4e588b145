#pragma once
#include "replica/api/replica.hpp"

#include <functional>

namespace weft {

// Frees the disk space of deleted and overwritten data now, in logs, snapshots and blocks: docs/disk.md. It
// covers all areas, or at a named area only that one, but no attachments. **Afterwards a revert without an
// archive cannot go back before this call.** What members, devices and the archive may still need is kept,
// and the report names it. Writes go on meanwhile.
//
//   disk_full   a new snapshot does not fit. All else was done
//   outdated    another compaction is under way
result<compaction_report> compact(replica& area);
// The same without waiting; `done` is called once, on the loop, or at once if the replica is closed.
void compact(replica& area, std::function<void(result<compaction_report>)> done);

} // namespace weft
