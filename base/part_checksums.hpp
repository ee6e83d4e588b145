#pragma once
#include "base/bytes.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <span>

namespace weft {

// The checksums of the newest large parts of frames, for a hub that sends one frame to many peers.
class part_checksums {
public:
    // As in base/frame.hpp.
    void append_frame_header(bytes& out, std::span<const shared_bytes> body);

private:
    [[nodiscard]] std::uint32_t crc_of(const shared_bytes& part, std::uint32_t before);

    struct known_part {
        std::weak_ptr<const bytes> owner; // tells the buffer from a later one at its address
        byte_view view;
        std::uint32_t before = 0;
        std::uint32_t after = 0;
    };
    std::array<known_part, 32> known_;
    std::size_t count_ = 0;
};

} // namespace weft
