#pragma once
#include <cstdint>
#include <string>

namespace weft {

// What a release can read, as one number: every release reads all levels up to its own.
// docs/internals/protocol.md lists the levels.
inline constexpr std::uint32_t format_level = 8;
// Members and devices of a lower level are refused. It is the level of release 0.6.0.
inline constexpr std::uint32_t peer_level_min = 7;
// A tree has a root only while all members have this level, so that all of them make the same plan.
inline constexpr std::uint32_t tree_root_level = 7;
static_assert(peer_level_min <= format_level);

// Which level one member reads, as far as it is known. Of two statements the one with the higher version
// holds. If the versions are equal, the lower level holds.
struct member_format {
    std::string member;
    std::uint32_t level = 1;
    std::uint64_t version = 0; // counts how often the statement was corrected

    bool operator==(const member_format&) const = default;
};

} // namespace weft
