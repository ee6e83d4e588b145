#pragma once
#include "recovery/repair.hpp"
#include "replica/types/engine_options.hpp"

namespace weft {

// The part of a repair that is about the volume, after the common area. The directory is locked.
//
// Each area is repaired like a directory of its own. If the volume itself is damaged, its files are put
// aside, and a new volume gets what their intact records hold. A crash on the way leaves some areas out, and
// peers bring them again.
[[nodiscard]] result<void> repair_areas(env environment, const engine_options& options,
                                        bool dry_run, repair_report& report);

// As repair_replica, with the cache and the blocks of `options`.
[[nodiscard]] result<repair_report> repair_member(env environment, const engine_options& options,
                                                  bool dry_run);
// The same for the files of one area, or of the common one. The caller has locked `member`, which is the
// directory with the blocks.
[[nodiscard]] result<repair_report> repair_history(env environment, disk& member,
                                                   const engine_options& options, bool dry_run);

} // namespace weft
