#include "base/bytes_text.hpp"

#include <fmt/format.h>

#include <array>

namespace weft {

std::string bytes_text(double number) {
    constexpr std::array units = {"B", "KiB", "MiB", "GiB", "TiB"};
    std::size_t unit = 0;
    for (; number >= 1024 && unit + 1 < units.size(); ++unit) number /= 1024;
    return fmt::format("{:.{}f} {}", number, unit == 0 ? 0 : 1, units[unit]);
}

} // namespace weft
