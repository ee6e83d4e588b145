#pragma once
#include "transport/message.hpp"

#include <optional>

// All that passes between a member and a device goes through these two functions. Each builds a message anew
// from the fields that are allowed, so a field that a later release adds is dropped. Each names every kind of
// message, so a new kind does not compile until it has a verdict. docs/internals/protocol.md, "Devices".
namespace weft {

// Where a device's message arrives: on its link, or in the channel of an area.
enum class gate_place : std::uint8_t { door, area };

// The message as the member may see it, or nothing if it is passed over. After an error the link is closed.
[[nodiscard]] result<std::optional<message>> let_in_from_device(const message& what,
                                                                gate_place where);

// What a device gets in the place of a message that an area's core sends. Nothing if it is not for devices.
[[nodiscard]] std::optional<message> shown_to_device(message what);

} // namespace weft
