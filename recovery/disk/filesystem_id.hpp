#pragma once
#include <cstdint>

namespace weft {

// A number made from the UUID of the file system of an open file or directory: the same after a reboot, on
// every later kernel and in every container. An overlay and a network file system have none, so for
// them it is made from what is mounted. 0 if neither is known. `device` is its device number,
// major in the upper 32 bits.
[[nodiscard]] std::uint64_t filesystem_id(int descriptor, std::uint64_t device);

} // namespace weft
