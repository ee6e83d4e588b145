#pragma once
#include <compare>
#include <cstdint>
#include <string>

namespace weft {

// Why a detour exists. Each purpose has a detour of its own, because they take different ways.
enum class detour_purpose : std::uint8_t {
    call,       // somebody has asked for it, so it may pass metered links
    background, // reports, and work that nobody has asked for
    votes,      // between two voters. It passes all that waits on each link
};

// The other end of a detour: a session with a member that has no link with this one.
struct detour_end {
    std::string member;
    detour_purpose purpose{};

    auto operator<=>(const detour_end&) const = default;
};

// A detour that has come up.
struct detour_up {
    detour_end end;
    bool is_own = false; // this side has opened it, and closes it
    std::string via;     // the first relay
};

} // namespace weft
