#pragma once
#include "base/env.hpp"
#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/restore.hpp"

namespace weft {

// Writes the parts of the attachments that `state` lists into the directory `into`, and counts them in
// `report`. One that the repository lacks, or has damaged, is named there. Without a directory, only the
// names of the objects are compared.
[[nodiscard]] result<void> restore_attachments(object_store& whole, const std::string& area,
                                               const keyspace& state, disk* into,
                                               restore_report& report,
                                               const progress_function& progress);

} // namespace weft
