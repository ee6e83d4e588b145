#include "base/base64.hpp"

#include <climits>

#include <algorithm>
#include <openssl/evp.h>

namespace weft {

std::string encode_base64(byte_view data) {
    std::string out((data.size() + 2) / 3 * 4 + 1, '\0'); // OpenSSL ends it with a zero
    EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                    reinterpret_cast<const unsigned char*>(data.data()),
                    static_cast<int>(data.size()));
    out.pop_back();
    return out;
}

std::optional<bytes> decode_base64(std::string_view text) {
    if (text.empty()) return bytes();
    if (text.size() % 4 != 0 || text.size() > INT_MAX) return std::nullopt;
    bytes out(text.size() / 4 * 3);
    int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                               reinterpret_cast<const unsigned char*>(text.data()),
                               static_cast<int>(text.size()));
    if (size < 0) return std::nullopt;
    out.resize(out.size() -
               static_cast<std::size_t>(std::ranges::count(text.substr(text.size() - 2), '=')));
    if (encode_base64(out) != text) return std::nullopt; // OpenSSL passes over some faults
    return out;
}

} // namespace weft
