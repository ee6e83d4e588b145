#pragma once
#include <memory>

namespace weft {

class engine_port;

// Makes the backups that the options of a replica ask for, as long as it runs, and deletes old ones.
// What is due is decided from the store, at the start and at a close too. Members with the same schedule list
// the backups first, so that each backup is made once. Publishes the backup_record, also without a schedule.
// On the loop.
void back_up_regularly(const std::shared_ptr<engine_port>& engine);

} // namespace weft
