#pragma once
#include <cstdint>
#include <string>

namespace weft {

// "12.3 MiB"
[[nodiscard]] std::string bytes_text(double number);
// The same for a whole number.
[[nodiscard]] inline std::string rounded_bytes(std::uint64_t size) {
    return bytes_text(static_cast<double>(size));
}

} // namespace weft
