#pragma once
#include <chrono>
#include <ctime>

namespace weft {

// Like std::chrono::steady_clock, but it goes on while the machine sleeps. Leases and lifetimes need that,
// because the other members' time goes on. The system's waits leave sleep out: wait for `wait_max` at most,
// and read the clock again.
struct boot_clock {
    using duration = std::chrono::nanoseconds;
    using rep = duration::rep;
    using period = duration::period;
    using time_point = std::chrono::time_point<boot_clock>;
    static constexpr bool is_steady = true;
    static constexpr std::chrono::seconds wait_max{1};

    [[nodiscard]] static time_point now() noexcept {
        timespec reading{};
        ::clock_gettime(CLOCK_BOOTTIME, &reading);
        return time_point(std::chrono::seconds(reading.tv_sec) + duration(reading.tv_nsec));
    }
};

} // namespace weft
