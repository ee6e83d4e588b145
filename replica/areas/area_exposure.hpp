#pragma once
#include "replica/areas/held_area.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// What members without a link have just said is on their disks.
struct relayed_copies {
    std::map<std::string, version_vector> of_common; // by member
    // These two are about members outside of this member's region.
    std::set<std::string> equal_areas;
    std::map<std::string, version_vector> of_areas; // that are not equal anywhere
};

// What the common area would lose with each region. From any thread; only the loop finds the ages.
[[nodiscard]] std::vector<region_exposure>
common_exposure(driver& member, const std::optional<std::string>& archive_region,
                const relayed_copies& copies);
// Adds what an area would lose with each region. Loop thread only.
void add_exposure(area_set& areas, const std::string& name,
                  const std::optional<std::string>& archive_region, const relayed_copies& copies,
                  std::vector<region_exposure>& regions);

// When the oldest change of an area was made that neither another region nor the archive is known to have.
// The empty name is the common area. Nobody is asked, and no area is opened. Nothing if there is no such
// change, 0 if the log does not reach back to it, and UINT64_MAX if the area is closed. A member that reaches
// other regions only through relays counts what its neighbours have as safe, because they judge it in turn.
[[nodiscard]] std::optional<std::uint64_t>
exposed_since(driver& member, area_set& areas, const std::string& name,
              const std::optional<std::string>& archive_region);

} // namespace weft
