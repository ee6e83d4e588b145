#pragma once
#include "base/bytes.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace weft {

// Base64 as in RFC 4648, section 4, with padding.
[[nodiscard]] std::string encode_base64(byte_view data);
// Nothing unless `text` is what encode_base64 writes.
[[nodiscard]] std::optional<bytes> decode_base64(std::string_view text);

} // namespace weft
