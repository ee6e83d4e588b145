#pragma once
#include "recovery/repair.hpp"

namespace weft {

// The part of a repair that is about the volume, after the common area. The directory is locked.
//
// Each area is repaired like a directory of its own. If the volume itself is damaged, its files are put
// aside, and a new volume gets what their intact records hold. A crash on the way leaves some areas out, and
// peers bring them again.
[[nodiscard]] result<void> repair_areas(env environment, const replica_options& options,
                                        bool dry_run, repair_report& report);

// As repair_history, for an area whose blocks lie in the directory `member`.
[[nodiscard]] result<repair_report> repair_history(env environment, disk& member,
                                                   const replica_options& options, bool dry_run);

} // namespace weft
