#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace weft {

// The bytes from `first` up to, but without, `end`.
struct byte_range {
    std::uint64_t first = 0;
    std::uint64_t end = 0;

    bool operator==(const byte_range&) const = default;
};

// What a Range header asks of a body of that size: RFC 9110, 14.1.2. An empty range cannot be satisfied.
// Nothing if the header is to be ignored, because it is invalid or names several ranges.
[[nodiscard]] std::optional<byte_range> range_in_header(std::string_view header,
                                                        std::uint64_t size);

} // namespace weft
