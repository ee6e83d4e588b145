#pragma once
#include "base/env.hpp"
#include "replica/types/engine_options.hpp"

// What the options of a device, and of a member that serves devices, must be.
namespace weft {

// If `options` has an invitation, or the directory has kept one, makes them the options of that device.
// Otherwise checks what a member says about devices. Writes nothing.
[[nodiscard]] result<void> settle_device_options(disk& files, engine_options& options);

} // namespace weft
