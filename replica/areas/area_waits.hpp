#pragma once
#include "replica/areas/held_area.hpp"

#include <string>

// Waits for the initial sync of an area. Loop thread only.
namespace weft {

void when_area_is_synced(area_set& areas, const std::string& name, std::int64_t timeout_ms,
                         area_answer done);
// Waits only while a peer may bring the first state of the common area. It never fails.
void when_no_state_comes(area_set& areas, std::int64_t timeout_ms, area_answer done);

} // namespace weft
