#pragma once
#include <string_view>

namespace weft {

// An empty file. It says that the disk has run low while room for a snapshot was kept. A start then keeps
// that room at once: otherwise it would look like the first start of a node that is half full.
inline constexpr std::string_view snapshot_room_file = "room.weft";

} // namespace weft
