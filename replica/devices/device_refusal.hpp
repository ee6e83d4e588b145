#pragma once
#include "replica/types/devices.hpp"

#include <optional>
#include <string_view>

// How a member tells a device why it is refused. The first words of the notice name the reason, and are part
// of the protocol: all releases use the same.
namespace weft {

class core;

// At a member: the notice, with `more` behind its first words.
[[nodiscard]] error notice_of(device_refusal why, std::string_view more);
// On a device: why it is not let in, unless some member serves it.
[[nodiscard]] std::optional<device_wait> refusal_by_members(const core& common);

} // namespace weft
