#include "clock/system_time.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <ctime>
#include <unistd.h>

namespace weft {
namespace {

std::int64_t read_ns(clockid_t which) {
    timespec reading{};
    WEFT_CHECK(clock_gettime(which, &reading) == 0);
    return static_cast<std::int64_t>(reading.tv_sec) * 1'000'000'000 + reading.tv_nsec;
}

} // namespace

// Until the machine sleeps, this is the time of std::chrono::steady_clock.
instant system_time::now() {
    static const std::int64_t slept_before_ns = [] {
        std::int64_t with_sleep_ns = read_ns(CLOCK_BOOTTIME);
        return std::max<std::int64_t>(with_sleep_ns - read_ns(CLOCK_MONOTONIC), 0);
    }();
    return {read_ns(CLOCK_BOOTTIME) - slept_before_ns};
}

std::uint64_t system_time::wall_ms() {
    return static_cast<std::uint64_t>(read_ns(CLOCK_REALTIME) / 1'000'000);
}

std::int64_t system_time::processor_ns() { return read_ns(CLOCK_THREAD_CPUTIME_ID); }

std::int64_t system_time::since_boot_ms() { return read_ns(CLOCK_BOOTTIME) / 1'000'000; }

std::uint64_t system_random::draw() {
    std::uint64_t number = 0;
    WEFT_CHECK(getentropy(&number, sizeof number) == 0);
    return number;
}

} // namespace weft
