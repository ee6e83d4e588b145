#pragma once
#include "replica/areas/area_frame.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace weft {

// A link with a member or a device, as the transfer of parts sees it.
struct part_link {
    std::string name; // of the peer
    bool is_full = false;
    bool is_device = false;
    // Whether the peer may be asked for parts of that area, and whether it may be given them.
    std::function<bool(const std::string& area)> gives = {};
    std::function<bool(const std::string& area)> takes = {};
    // Data goes behind all changes. `left` is called when the frame has left the queue, and must not send.
    std::function<void(part_frame, std::function<void()> left)> send = {};
    // A frame of about this size holds the line up only briefly.
    std::function<std::size_t()> piece_bytes = {};
};

// No two links of one process have the same.
enum class part_link_id : std::uint64_t {};
using part_links = std::map<part_link_id, part_link>;

} // namespace weft
