#pragma once
#include "base/bytes.hpp"

#include <array>
#include <memory>
#include <string>
#include <string_view>

namespace weft {

using sha256_digest = std::array<std::byte, 32>;

[[nodiscard]] sha256_digest sha256_of(byte_view data);
// SHA-256 of `text`, as 64 hexadecimal digits.
[[nodiscard]] std::string sha256_hex(std::string_view text);
// Whether `text` is 64 hexadecimal digits in lower case.
[[nodiscard]] bool is_sha256_hex(std::string_view text);

// SHA-256 of data that comes piece by piece.
class sha256_hasher {
public:
    sha256_hasher();
    void add(byte_view data);
    [[nodiscard]] sha256_digest finish(); // once

private:
    std::unique_ptr<void, void (*)(void*)> context_;
};

} // namespace weft
