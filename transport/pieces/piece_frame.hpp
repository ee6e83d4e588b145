#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>

// The frames of a link whose ends have agreed on pieces: docs/internals/protocol.md, "Pieces".
namespace weft {

// Names a frame by its content, so that every link and every member gives it the same name.
struct frame_name {
    std::uint64_t hash = 0;
    std::size_t size = 0;

    [[nodiscard]] static frame_name of(std::span<const shared_bytes> body);
    // The short form. No two open frames of one link have the same.
    [[nodiscard]] std::uint32_t id() const { return static_cast<std::uint32_t>(hash); }
    auto operator<=>(const frame_name&) const = default;
};

struct frame_begin {
    frame_name name;
    bool asks = false; // no piece follows before a frame_grant
};
struct frame_grant {
    std::uint32_t id = 0;
    std::uint64_t offset = 0; // the receiver has kept so many bytes
};
struct frame_piece {
    std::uint32_t id = 0;
    std::uint64_t offset = 0;
    byte_view content = {}; // borrowed
};
struct frame_cancel {
    std::uint32_t id = 0;
};
// Each probe is answered at once, by one receipt.
struct line_probe {
    bool has_backlog = false; // more waits at the sender
    bool is_fast = false;     // the line, in this direction
};
struct line_receipt {
    std::uint32_t clock_us = 0; // the receiver's monotonic clock, which wraps
};
// What the sender asks of the data that it gets.
struct line_rate {
    std::uint64_t bytes_per_s = 0;
};
struct line_priority {
    std::string area;
};

// std::monostate is a frame of a later release, and is passed over.
using piece_frame = std::variant<std::monostate, frame_begin, frame_grant, frame_piece,
                                 frame_cancel, line_probe, line_receipt, line_rate, line_priority>;

// Whether a frame body is one of these, and no message.
[[nodiscard]] bool is_piece_frame(byte_view body);
[[nodiscard]] bytes encode_piece_frame(const piece_frame& what);
// bad_message for what is cut short or beyond a limit. Bytes behind the known fields are passed over.
[[nodiscard]] result<piece_frame> decode_piece_frame(byte_view body);

} // namespace weft
