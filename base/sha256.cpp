#include "base/sha256.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <openssl/evp.h>
#include <openssl/sha.h>

namespace weft {

sha256_digest sha256_of(byte_view data) {
    sha256_digest out{};
    SHA256(reinterpret_cast<const unsigned char*>(data.data()), data.size(),
           reinterpret_cast<unsigned char*>(out.data()));
    return out;
}

std::string sha256_hex(std::string_view text) { return to_hex(sha256_of(as_bytes(text))); }

bool is_sha256_hex(std::string_view text) {
    return text.size() == 2 * sizeof(sha256_digest) && std::ranges::all_of(text, [](char c) {
               return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
           });
}

sha256_hasher::sha256_hasher()
    : context_(EVP_MD_CTX_new(),
               [](void* one) { EVP_MD_CTX_free(static_cast<EVP_MD_CTX*>(one)); }) {
    WEFT_CHECK(context_ != nullptr);
    int begun = EVP_DigestInit_ex(static_cast<EVP_MD_CTX*>(context_.get()), EVP_sha256(), nullptr);
    WEFT_CHECK(begun == 1);
}

void sha256_hasher::add(byte_view data) {
    int added =
        EVP_DigestUpdate(static_cast<EVP_MD_CTX*>(context_.get()), data.data(), data.size());
    WEFT_CHECK(added == 1);
}

sha256_digest sha256_hasher::finish() {
    sha256_digest out{};
    int finished = EVP_DigestFinal_ex(static_cast<EVP_MD_CTX*>(context_.get()),
                                      reinterpret_cast<unsigned char*>(out.data()), nullptr);
    WEFT_CHECK(finished == 1);
    return out;
}

} // namespace weft
