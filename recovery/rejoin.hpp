#pragma once
#include "base/env.hpp"
#include "replica/options.hpp"

#include <memory>

namespace weft {

class driver;

// How a member that was removed for good comes back: it begins anew, joins the cluster, and then writes
// again, as new changes, what only its old directory has. Until somebody deletes them, the old files stay
// beside the new ones, under names that begin with `rejoin-`.

// Puts what an old member left out of the way of the new one, once: where such files are already, nothing
// happens. A crash in between leaves a directory that does not open without another call.
[[nodiscard]] result<void> set_aside_member(disk& files);

// Begins to write again what those files have, once the replica has the state of the cluster; at every start
// until all is written. The areas follow the common one; a partial member takes its old areas again. What
// others wrote later stays; see second_writing::write_again.
//
//   events  rejoin.done says how much was written, and what was left out. rejoin.incomplete: some of it is no
//           longer in the old log, but only in a snapshot. rejoin.failed: the old log cannot be read
void write_again_later(env doors, const replica_options& options,
                       const std::shared_ptr<driver>& by);

} // namespace weft
