#pragma once
#include <cstddef>
#include <cstdint>

namespace weft::limits {

// All answers of one difference, as they travel and unpacked. Beyond that the log or the whole state travels.
inline constexpr std::size_t difference_bytes_max = 32U << 20U;
inline constexpr std::size_t difference_raw_bytes_max = 256U << 20U;
// The cells of a table that finds the entries which only one side has: of the first one, and at most.
inline constexpr std::size_t difference_cells_min = 24;
inline constexpr std::size_t difference_cells_max = 1U << 18U;
// A difference replaces a log that is this many times as large, and that has more than difference_log_bytes
// or has waited for the line for difference_log_ms.
inline constexpr std::uint64_t difference_gain_min = 4;
inline constexpr std::uint64_t difference_log_bytes = 64U << 10U;
inline constexpr std::int64_t difference_log_ms = 2'000;

} // namespace weft::limits
