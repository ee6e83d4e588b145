#pragma once
#include "replica/step/effect.hpp"

namespace weft {

class driver;

// Looks in the log on the disk whether runs with these ends and hashes are there, a slice in each turn of the
// loop. Then calls forks::on_compared. On the loop.
//
//   cost    one segment of the log for each origin, or the segments between its first and its last point
void search_log(driver& engine, compare_log asked);

// The run with that operation; nothing if the log does not have it. On the loop.
//
//   cost    reads up to one segment of the log, unless the run is among the newest
[[nodiscard]] result<std::optional<shared_bytes>> logged_run_with(driver& engine, dot operation);

} // namespace weft
