#pragma once
#include "base/limits.hpp"

#include <cstddef>

namespace weft {

// The first byte of a body that is one run and no Cap'n Proto message. A Cap'n Proto message begins with the
// number of its segments less one, which is always smaller.
inline constexpr std::byte bare_run_mark{0xFF};
inline constexpr std::byte area_mark{0xFE};   // the same for a frame about an area
inline constexpr std::byte piece_mark{0xFD};  // and for one about pieces
inline constexpr std::byte packed_mark{0xFC}; // and for a compressed one
static_assert(limits::message_segments_max < 0xFC);

// Cap'n Proto counts in words.
inline constexpr std::size_t word_bytes = 8;

[[nodiscard]] constexpr std::size_t words_for(std::size_t size_bytes) {
    return (size_bytes + word_bytes - 1) / word_bytes;
}

} // namespace weft
