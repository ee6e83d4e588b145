#pragma once
#include "replica/areas/area_set.hpp"
#include "replica/types/disk_status.hpp"

#include <functional>
#include <string>
#include <vector>

namespace weft {

// As weft::compact, for these areas; the empty name is the common one. On the loop of a running member.
// `done` is called once.
void compact_areas(area_set& areas, std::vector<std::string> names,
                   std::function<void(result<compaction_report>)> done);

} // namespace weft
