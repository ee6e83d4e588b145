#pragma once
#include "replica/links/poll_callers.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

// How calls of `replica` ask members that they have no link with.
namespace weft {

class driver;

// As in detour_routes.hpp, for a caller in any area. Nothing inside of a transaction.
[[nodiscard]] std::optional<std::string> member_named(driver& area,
                                                      std::string_view name_url_or_id);
// Those of the members that have no link with this one, and are not known to be out of reach.
[[nodiscard]] std::vector<std::string> relayed_among(driver& area,
                                                     std::vector<std::string> members);
// The members that the map of links reaches through others.
[[nodiscard]] std::set<std::string> relayed_by_map(driver& area);

// Asks these members what they have of that area. `done` is called once: on the loop, or at once if there is
// nobody to ask, or if the area is closed. Then the outcome is empty.
void ask_members(driver& area, std::vector<std::string> members, detour_purpose purpose,
                 std::int64_t timeout_ms, const poll_callers::callback& done);
// The same, waited for. The outcome is empty where the caller cannot wait.
[[nodiscard]] poll_outcome ask_members(driver& area, std::vector<std::string> members,
                                       detour_purpose purpose, std::int64_t timeout_ms);

} // namespace weft
