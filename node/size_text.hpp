#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace weft {

inline constexpr std::string_view size_examples = "4096, 500KB, 64MB or 1.5GB";

// Reads a size as people write it, in bytes. K, KB, Ki and KiB all mean 1,024.
[[nodiscard]] std::optional<std::uint64_t> read_size_bytes(std::string_view text);

} // namespace weft
