#pragma once
#include <cstdint>

namespace weft::limits {

// Packed keys.
inline constexpr std::uint64_t packed_key_bytes_max = 32U << 20U; // a larger key stays in memory
// Large keys in use, and small open areas, may take so much memory even under the smallest budget.
inline constexpr std::uint64_t cache_allowance_bytes_min = 32U << 20U;
// An area closes after so long without use while the small open areas exceed their allowance.
inline constexpr std::int64_t crowded_area_idle_ms = 50;

} // namespace weft::limits
