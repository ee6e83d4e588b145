#pragma once
#include "replica/types/status.hpp"

namespace weft {

class driver;

// For replica_status::links. `member` drives the common area. From any thread that holds no core's lock.
[[nodiscard]] std::vector<link_progress> progress_of_links(driver& member);
// Adds to the lag of each peer in the common area what it lacks in the other areas that are linked with it.
void add_lags_in_areas(driver& member, std::vector<peer_status>& peers);

} // namespace weft
