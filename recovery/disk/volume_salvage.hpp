#pragma once
#include "base/env.hpp"
#include "clock/version_vector.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

// Reads a volume without changing it, for repairs and for a member that comes back after its removal.
namespace weft {

// Whether open_volume would open the volume, with its errors.
[[nodiscard]] result<void> check_volume(env& environment, const std::string& cluster);

// Gives each directory of a volume that check_volume has passed to `read`, until that fails.
[[nodiscard]] result<void>
read_intact_volume(env& environment, const std::string& cluster,
                   const std::function<result<void>(const std::string& name, disk& files)>& read);

using salvaged_files = std::map<std::string, bytes>;           // by name
using salvaged_volume = std::map<std::string, salvaged_files>; // by directory

// What the intact records of a volume hold, in memory. Damaged records and missing segments are passed over.
// So a file may have zeros where they wrote, may be too short, or may be there though it was removed: its
// own checksums must judge it.
[[nodiscard]] result<salvaged_volume> salvage_volume(disk& files, const std::string& cluster);

// These files as a directory that can only be read. They outlive it.
[[nodiscard]] std::unique_ptr<disk> open_salvaged(const salvaged_files& files, std::string place);

} // namespace weft
