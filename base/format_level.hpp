#pragma once
#include <cstdint>
#include <string>

namespace weft {

// What a release can read, as one number: every release reads all levels up to its own.
//
//   level 1   what 0.1 development snapshots read before levels were announced
//   level 2   values that are unsigned integers or JSON; snapshot format 2
//   level 3   texts and lists
//   level 4   run format 3: changes with parts in several areas, increments of registers, remove_wins_map,
//             expiry
//   level 5   operations that set or carry their key's expiry, and states with carried moments
//   level 6   changes of devices. Their format is not new, but a member must not believe their stamps
//   level 7   the root of a tree, in the list of members
//
// A replica writes something of a level only when every known member reads that level.
inline constexpr std::uint32_t format_level = 7;
// Members of a lower level know nothing of areas, and hold the common one alone.
inline constexpr std::uint32_t areas_level = 4;
// A member that reads this level reads every run of format 2, and every state that such runs make. Release
// 0.1.0 does.
inline constexpr std::uint32_t types_level = 3;
// The level from which on a member reads run format 3.
inline constexpr std::uint32_t run_format_3_level = 4;
// The level from which on a member reads moments that come with a write, and reports what has expired.
inline constexpr std::uint32_t moments_level = 5;
// Devices may write only while all members have this level.
inline constexpr std::uint32_t devices_level = 6;
// A tree has a root only while all members have this level, so that all of them make the same plan.
inline constexpr std::uint32_t tree_root_level = 7;
static_assert(types_level <= format_level && run_format_3_level <= format_level);

// Which level one member reads, as far as it is known. Of two statements the one with the higher version
// holds. If the versions are equal, the lower level holds.
struct member_format {
    std::string member;
    std::uint32_t level = 1;
    std::uint64_t version = 0; // counts how often the statement was corrected

    bool operator==(const member_format&) const = default;
};

} // namespace weft
