#pragma once
#include "base/result.hpp"

#include <string>
#include <vector>

// What a member does in its areas for devices. Loop thread only.
namespace weft {

class area_set;
class device_door;
class driver;

// The devices that may write in that area, unless they are linked here and have given all their changes.
[[nodiscard]] std::vector<std::string> unheard_devices(area_set& areas, device_door* door,
                                                       const std::string& name);
// Opens the area. not_held if it cannot be opened, awaits its first state, or has
// no room for another device.
[[nodiscard]] result<void> open_for_devices(area_set& areas, const std::string& name);
// That device is not served until an operator allows it.
void shut_out_device(area_set& areas, const std::string& device, const std::string& why);
// These keep the backlogs of expiry_holds across starts.
void read_backlogs(driver& engine);
void store_backlogs(driver& engine);

} // namespace weft
