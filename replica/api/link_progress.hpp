#pragma once
#include "replica/types/status.hpp"

namespace weft {

class driver;

// For replica_status::links. `member` drives the common area. From any thread that holds no core's lock.
[[nodiscard]] std::vector<link_progress> progress_of_links(driver& member,
                                                           const attachment_traffic& files);
// Adds to the status of the common area what each peer lacks in the other areas.
void add_lags_in_areas(driver& member, replica_status& status);

} // namespace weft
