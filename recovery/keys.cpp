#include "recovery/keys.hpp"

#include "base/check.hpp"
#include "base/path_text.hpp"
#include "base/plain_text.hpp"
#include "base/secret_path.hpp"
#include "base/system/files.hpp"

#include <algorithm>
#include <memory>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>

namespace weft {
namespace {

constexpr std::string_view key_file_remedy = "; a key file holds 64 hexadecimal digits, as 'weft "
                                             "key new FILE' or 'openssl rand -hex 32' makes them";

// The error says only what is wrong with the text.
result<store_key> parse_key(std::string_view text) {
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
        return fail(errc::invalid_argument, "it was saved as UTF-16, and must be ASCII or UTF-8");
    text = trimmed(without_byte_order_mark(text));
    store_key out;
    if (text.size() != 2 * out.size())
        return fail(errc::invalid_argument, std::to_string(text.size()) + " characters");
    auto secret = parse_hex_bytes(text);
    if (!secret) return fail(errc::invalid_argument, "other characters");
    std::ranges::copy(*secret, out.begin());
    return out;
}

} // namespace

result<store_key> read_key_file(const std::string& path) {
    if (path.empty())
        return fail(errc::invalid_argument,
                    "the name of the key file is empty; is a variable unset?");
    auto content = read_small_file(path, 4096);
    if (!content && parse_key(path)) { // no message may repeat it
        return fail(errc::invalid_argument,
                    "a key was given where the name of its file is expected. Name a file that "
                    "holds the key; a program can also pass the key as bytes");
    }
    if (!content && may_be_secret(path))
        return fail(errc::invalid_argument, secret_path_text(path) + " cannot be read" +
                                                std::string(key_file_remedy) +
                                                ". A program can also pass the key as 32 bytes");
    if (!content)
        return fail(errc::invalid_argument, content.error().detail + std::string(key_file_remedy));
    auto key = parse_key(*content);
    if (key) return key;
    return fail(errc::invalid_argument,
                path_text(path) + ": " + key.error().detail + std::string(key_file_remedy));
}

result<store_key> secret_of(const encryption_key& key) {
    if (!key.secret()) return read_key_file(key.file());
    const bytes& given = *key.secret();
    if (store_key out; given.size() == out.size()) {
        std::ranges::copy(given, out.begin());
        return out;
    }
    if (auto parsed = parse_key(as_text(given))) return parsed;
    return fail(errc::invalid_argument, "the key has " + std::to_string(given.size()) +
                                            " bytes; give 32 bytes, or 64 hexadecimal digits");
}

encryption_key random_key() {
    store_key secret;
    WEFT_CHECK(RAND_priv_bytes(octets_of(secret.data()), secret.size()) == 1);
    return encryption_key::of_bytes(secret);
}

store_key derived_key(const store_key& key, byte_view salt, const std::string& purpose) {
    std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kind(EVP_KDF_fetch(nullptr, "HKDF", nullptr),
                                                           EVP_KDF_free);
    WEFT_CHECK(kind != nullptr);
    std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> work(EVP_KDF_CTX_new(kind.get()),
                                                                   EVP_KDF_CTX_free);
    auto octets = [](const char* name, byte_view data) { // the library only reads them
        return OSSL_PARAM_construct_octet_string(name, const_cast<std::byte*>(data.data()),
                                                 data.size());
    };
    std::string digest = "SHA256";
    std::array<OSSL_PARAM, 5> how{
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
        octets(OSSL_KDF_PARAM_KEY, key), octets(OSSL_KDF_PARAM_SALT, salt),
        octets(OSSL_KDF_PARAM_INFO, as_bytes(purpose)), OSSL_PARAM_construct_end()};
    store_key out;
    WEFT_CHECK(EVP_KDF_derive(work.get(), octets_of(out.data()), out.size(), how.data()) == 1);
    return out;
}

store_key derived_key(const store_key& key, const std::string& purpose) {
    constexpr std::array<std::byte, 32> none{};
    return derived_key(key, none, purpose);
}

bytes name_of_key(const store_key& key) {
    store_key long_name = derived_key(key, "weft key name");
    return {long_name.begin(), long_name.begin() + key_name_bytes};
}

} // namespace weft
