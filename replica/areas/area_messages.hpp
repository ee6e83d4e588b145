#pragma once
#include "replica/areas/held_area.hpp"

#include <set>
#include <string>

namespace weft {

// Notifies the messages in the `awaiting` areas when their senders' writes in other areas have come. Areas
// in which nothing waits any more leave that set. Loop thread only.
void check_awaited_writes(area_set& areas, std::set<std::string>& awaiting);

} // namespace weft
