#pragma once
#include <memory>

namespace weft {

class engine_port;

// After all disks were lost, a supervisor starts members that are empty, beside the archive with their data.
// What they wrote could not be merged with a restore. So a member without data asks its archive, or else the
// place of its scheduled backups, whose that is: replica_status::awaits_archive and `awaits_restore`. On the
// loop.
void guard_empty_start(const std::shared_ptr<engine_port>& member);

// Gives the archive a moment to answer, so that a write right after the start is refused, too. Not on the
// loop.
void await_archive(engine_port& member);

} // namespace weft
