#pragma once
#include <cstddef>
#include <cstdint>

namespace weft::limits {

// Detours: sessions through relays.
inline constexpr std::size_t detours_max = 2'048; // that begin at a member, end there or pass it
inline constexpr std::uint8_t detour_relays_max = 63;          // between the two ends
inline constexpr std::size_t detour_credit_bytes = 32U << 10U; // under way in each direction
// Larger messages that wait at a member, in all its detours together.
inline constexpr std::size_t detour_buffer_bytes_max = 16U << 20U;
// Then an unused detour of the common area closes. That of a named area closes at once.
inline constexpr std::int64_t detour_idle_ms = 30'000;
inline constexpr std::int64_t detour_open_ms_max = 15'000; // until both ends have said Hello
// How long a report waits for the answers of relayed members.
inline constexpr std::int64_t detour_report_ms_max = 2'000;
inline constexpr std::size_t detour_areas_at_once = 16; // that one call asks about

// A note of a copy waits so long for a device that may have made the same copy.
inline constexpr std::int64_t copy_note_ms = std::int64_t{30} * 86'400'000;

} // namespace weft::limits
