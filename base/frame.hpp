#pragma once
#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"

#include <array>
#include <cstdint>
#include <optional>

namespace weft {

// CRC-32C (Castagnoli, RFC 3720 B.4) of `data`, going on from `before`.
[[nodiscard]] std::uint32_t crc32c(byte_view data, std::uint32_t before = 0);

// Whether crc32c uses this processor's instructions. Otherwise it calls crc32c_portable.
[[nodiscard]] bool crc32c_uses_instructions();
// As crc32c, without special instructions.
[[nodiscard]] std::uint32_t crc32c_portable(byte_view data, std::uint32_t before = 0);

// A frame on a link: u32 body length, u32 CRC-32C of length and body, body; little-endian. The body
// is at most limits::frame_bytes_max.
void append_frame(bytes& out, byte_view body);
void append_frame_header(bytes& out, byte_view body);                     // the body is to follow
void append_frame_header(bytes& out, std::span<const shared_bytes> body); // in parts

// Cuts a byte stream back into frames. Pass the bytes that arrived to `add`, then call `next` until it gives
// no body. Until then the bytes are borrowed. An error is final: the stream cannot be trusted any more.
class frame_decoder {
public:
    // Lends the next bytes of the stream.
    void add(byte_view arrived);
    // The next whole body; nullopt if more bytes are needed; bad_frame for a wrong checksum and
    // over_limit for a body above limits::frame_bytes_max.
    [[nodiscard]] result<std::optional<bytes>> next();
    // How many bytes are here of the frame that is not whole yet.
    [[nodiscard]] std::size_t held_bytes() const { return header_size_ + body_.size(); }
    // The size of that frame. Until its header is whole, the size of a header.
    [[nodiscard]] std::size_t frame_bytes() const;

private:
    byte_view take(std::size_t most); // the next bytes of `arrived_`

    byte_view arrived_; // not taken yet
    std::array<std::byte, limits::frame_header_bytes> header_{};
    std::size_t header_size_ = 0; // how much of it is here
    bytes body_;
};

} // namespace weft
