#pragma once
#include "base/limits.hpp"

#include <algorithm>
#include <cstdint>

namespace weft {

// How long the other end of a link may take. A slow transport has longer limits, and never shorter ones.
struct link_timeouts {
    std::uint32_t handshake_ms =
        limits::handshake_ms_max;                      // for each answer until the session is open
    std::uint32_t silence_ms = limits::silence_ms_max; // then the link counts as lost

    // How long the other end may take nothing of what it was sent.
    [[nodiscard]] std::uint32_t stall_ms() const {
        return std::max(limits::stall_ms_max, silence_ms);
    }
    // For all answers of a handshake together.
    [[nodiscard]] std::int64_t whole_handshake_ms() const {
        return std::int64_t{handshake_ms} *
               (limits::whole_handshake_ms_max / limits::handshake_ms_max);
    }
};

} // namespace weft
