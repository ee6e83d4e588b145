#pragma once
#include "clock/dot.hpp"

#include <memory>

namespace weft {

class driver;

// Makes an own change durable on the calling thread, which would otherwise sleep while the loop appends it
// and the disk's thread syncs it. `last` is the change's last operation. True if the change is durable now.
//
//   when     only if no sync is running, and the loop has nothing for the log under way. Otherwise, and after
//            any failure, this returns false, and the loop does the work or reports the error
//   others   changes that come meanwhile gather in the open run, and share the next sync
//   lock     the run is sealed and appended under the core's lock, and synced without it
[[nodiscard]] bool sync_as_caller(const std::weak_ptr<driver>& of, dot last);

} // namespace weft
