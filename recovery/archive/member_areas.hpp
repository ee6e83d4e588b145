#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// What archives, backups and reverts ask of the areas of a running member. `engine` is the driver of any of
// its areas, or of the common one. Loop thread only.
namespace weft {

class driver;
class replica;

// Without the common one, sorted. Opens none.
[[nodiscard]] std::vector<std::string> held_areas(driver& engine);
// The area stays open while the result lives.
[[nodiscard]] result<std::shared_ptr<replica>> open_held_area(driver& engine,
                                                              const std::string& area);
// The area_hash of a closed area; nothing if it is open or stopped.
[[nodiscard]] std::optional<std::uint64_t> hash_of_closed_area(driver& engine,
                                                               const std::string& area);
// Whether some closed area has changes that the archive lacks. The member opens such areas a few at a time.
[[nodiscard]] bool has_areas_to_open(driver& engine);

// The other members that can archive and make backups, sorted. `member` is the driver of the common area.
[[nodiscard]] std::vector<std::string> other_full_members(driver& member);

// Whether a link with that member is open. `member` is the driver of the common area.
[[nodiscard]] bool is_linked_with(driver& member, const std::string& name);

// invalid_argument at a partial member, with the reason. `what` is what it was asked to do.
[[nodiscard]] error only_full_members(const std::string& member, const std::string& what);

} // namespace weft
