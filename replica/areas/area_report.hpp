#pragma once
#include "replica/areas/held_area.hpp"
#include "replica/types/area_status.hpp"
#include "replica/types/devices.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// The status, totals and hashes of areas. These functions open no area.
namespace weft {

struct area_usage;

// ---- from any thread

[[nodiscard]] std::vector<area_status> statuses_of(area_set& areas, bool with_holders = true);
[[nodiscard]] area_totals totals_of(area_set& areas, bool reaches_only_partial = false);
[[nodiscard]] std::vector<std::shared_ptr<driver>> open_engines(area_set& areas);
// What counts against the quotas of devices there.
[[nodiscard]] area_usage usage_of(area_set& areas, const std::string& name);
// For each of these members, how many of its areas have changed after that time.
[[nodiscard]] std::map<std::string, std::uint64_t>
changed_since(area_set& areas, const std::map<std::string, instant>& members);

// ---- on the loop

[[nodiscard]] area_summary summary_now(area_set& areas, held_area& area);
// As in area_summary; 0 if the area does not exist here.
[[nodiscard]] std::uint64_t state_hash_of(area_set& areas, const std::string& name);
// The same; nothing if the area is open or stopped.
[[nodiscard]] std::optional<std::uint64_t> hash_while_closed(area_set& areas,
                                                             const std::string& name);
// Gives when it has to be called again.
[[nodiscard]] instant report_lags(area_set& areas);
void report_rate_limited(area_set& areas, const std::string& what, const std::string& text);

} // namespace weft
