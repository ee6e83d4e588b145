#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace weft {

inline constexpr std::string_view size_examples = "4096, 500KB, 64MB or 1.5GB";

// Reads a size as people write it, in bytes. K, KB, Ki and KiB all mean 1,024.
[[nodiscard]] std::optional<std::uint64_t> read_size_bytes(std::string_view text);

inline constexpr std::string_view expected_rate =
    "a rate in bytes a second, such as 20KB or 1.5MB/s: at least 1KB, or 0 for no cap";

// The same, with or without "/s". Nothing below the lowest rate of a link, and for what looks like bits.
[[nodiscard]] std::optional<std::uint64_t> read_rate_bytes_per_s(std::string_view text);

} // namespace weft
