#pragma once
#include <cstdint>

namespace weft {

// Times for tests of what is old, in Unix milliseconds.
inline constexpr std::uint64_t one_day = 86'400'000;
inline constexpr std::uint64_t today = 20'000 * one_day;

} // namespace weft
