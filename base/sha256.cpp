#include "base/sha256.hpp"

#include "base/bytes.hpp"

#include <array>
#include <openssl/sha.h>
#include <span>

namespace weft {

std::string sha256_hex(std::string_view text) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data());
    return to_hex(std::as_bytes(std::span(hash)));
}

} // namespace weft
