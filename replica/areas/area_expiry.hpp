#pragma once
#include "replica/areas/held_area.hpp"

// Opens closed areas when their objects expire. Loop thread only.
namespace weft {

// Sets `next_check` before it opens areas, because their steps may bring the next check forward.
void check_expiries(area_set& areas, instant& next_check);
void end_expiry_waits(area_set& areas, bool only_links);

} // namespace weft
