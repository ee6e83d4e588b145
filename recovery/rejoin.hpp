#pragma once
#include "base/env.hpp"
#include "replica/types/engine_options.hpp"

#include <memory>

namespace weft {

class driver;

// How a member that was removed for good comes back: it begins anew, joins the cluster, and then writes
// again, as new changes, what only its old directory has. Until somebody deletes them, the old files stay
// beside the new ones, under names that begin with `rejoin-`.

// Renames the old member's files, so that the new member starts empty. Does nothing if that was done before.
// After a crash in between, the directory opens only after another call.
[[nodiscard]] result<void> set_aside_member(disk& files);

// Begins to write the old member's changes again, once the replica has the state of the cluster. Each start
// does so until all are written. The areas follow the common one, and a partial member holds its old areas
// again. What others wrote later stays; see rejoin_replay.
//
//   events  rejoin.done says how much was written, and how much stays listed. rejoin.incomplete: some of it
//           is no longer in the old log, but only in a snapshot. rejoin.failed: the old log cannot be read
void write_again_later(env environment, const engine_options& options,
                       const std::shared_ptr<driver>& by);

} // namespace weft
