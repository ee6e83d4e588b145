#pragma once
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>

namespace weft {

// "12.3 MiB"
[[nodiscard]] inline std::string bytes_text(double number) {
    constexpr std::array units = {"B", "KiB", "MiB", "GiB", "TiB"};
    std::size_t unit = 0;
    for (; number >= 1024 && unit + 1 < units.size(); ++unit) number /= 1024;
    std::array<char, 32> out{};
    std::snprintf(out.data(), out.size(), unit == 0 ? "%.0f %s" : "%.1f %s", number, units[unit]);
    return out.data();
}
// The same for a whole number.
[[nodiscard]] inline std::string rounded_bytes(std::uint64_t size) {
    return bytes_text(static_cast<double>(size));
}

} // namespace weft
