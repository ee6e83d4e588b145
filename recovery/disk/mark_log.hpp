#pragma once
#include "base/env.hpp"
#include "replica/storage/mark_store.hpp"

#include <memory>

namespace weft {

// Marks on a disk, in files `marks-<number>.weft`; docs/internals/formats.md, "Marks". They are not synced: a
// power cut may take the last seconds of them, and a damaged end, or a file of another cluster, is left out.
//
//   end      of the log: marks beyond it speak of runs that are lost, and go
[[nodiscard]] result<std::unique_ptr<mark_store>> open_marks(disk& files, event_sink& events,
                                                             std::string cluster, log_index end);

} // namespace weft
