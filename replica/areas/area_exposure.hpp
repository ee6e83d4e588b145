#pragma once
#include "replica/areas/held_area.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// What the common area would lose with each region. From any thread; only the loop finds the ages.
[[nodiscard]] std::vector<region_exposure>
common_exposure(driver& member, const std::optional<std::string>& archive_region);
// Adds what an area would lose with each region. Loop thread only.
void add_exposure(area_set& areas, const std::string& name,
                  const std::optional<std::string>& archive_region,
                  std::vector<region_exposure>& regions);

} // namespace weft
