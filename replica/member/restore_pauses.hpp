#pragma once
#include "base/result.hpp"

// Moves the pauses that a restore has left into the common area, so that they hold at members that join, too.
namespace weft {

class area_set;

// These two are for the loop, at a member's start.
[[nodiscard]] result<void> take_device_pause(area_set& areas);
// Also ends each pause of tokens once the state of a member has come that was not restored.
[[nodiscard]] result<void> take_token_pause(area_set& areas);

} // namespace weft
