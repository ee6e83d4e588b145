#pragma once
#include "replica/state/attachment_table.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace weft {

// What two replicas say about a part: docs/internals/protocol.md, "Attachments".
struct part_frame {
    enum class step : std::uint8_t {
        ask,         // for the bytes from `offset` on. It replaces an earlier request for that part
        ask_checked, // the same, after the giver has checked its file
        data,        // the bytes at `offset`
        lacking, // the giver does not have it, and says `is_here` of each part that this area gets
        is_here,
        ask_kept, // for a proof that the giver's file is intact. It replaces no request for bytes
        ask_archived, // the same, but the answer is `lacking` while an archive may lack the part
        is_kept,      // that proof. `offset` is the step that has asked for it
    };
    step what{};
    part_id part;
    std::uint32_t offset = 0;
    bytes data = {};

    bool operator==(const part_frame&) const = default;
};

// A link with a member or a device, as the transfer of parts sees it.
struct part_link {
    std::string name; // of the peer
    bool is_full = false;
    bool is_device = false;
    bool has_many_parts = false; // feature_many_parts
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
