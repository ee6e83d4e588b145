#pragma once
#include "replica/areas/held_area.hpp"

#include <string>

// How a partial member gives an area up. Loop thread only.
namespace weft {

// Only a device may erase such work.
enum class unconfirmed_work : std::uint8_t { is_waited_for, is_erased };

void release_area(area_set& areas, const std::string& name, std::int64_t timeout_ms,
                  area_answer done, unconfirmed_work own = unconfirmed_work::is_waited_for);
// Releases an area that somebody has removed.
void release_removed(area_set& areas, const std::string& name);
// At a start: erases what an interrupted release has left on the disk.
void resume_scrubbing(area_set& areas);

} // namespace weft
