#pragma once
#include <chrono>
#include <cstdint>

namespace weft {

// What a longer duration is cut to: 2^53 milliseconds, some 285,000 years. As a timeout it means "for ever".
// It is far below INT64_MAX, so that other times can still be added to it.
inline constexpr std::int64_t duration_ms_max = std::int64_t{1} << 53U;

// A duration in whole milliseconds, for the calls and the options that take those. It is rounded up, so that
// a wait is never shorter than it was asked to be. It saturates at plus or minus duration_ms_max. NaN gives
// 0.
//
//   options.archive.interval_ms = weft::to_ms(2s);
template <class Rep, class Period>
[[nodiscard]] constexpr std::int64_t to_ms(std::chrono::duration<Rep, Period> time) {
    constexpr auto most = static_cast<double>(duration_ms_max);
    double about = std::chrono::duration<double, std::milli>(time).count();
    if (about > -most && about < most)
        return std::chrono::ceil<std::chrono::milliseconds>(time).count();
    return about > 0 ? duration_ms_max : about < 0 ? -duration_ms_max : 0;
}

} // namespace weft
