#include "recovery/stores/encrypted_object.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"

#include <memory>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <string>

namespace weft {
namespace {

constexpr std::string_view encrypted_object_magic = "weftobj1";
constexpr std::size_t salt_bytes = 32;
static_assert(encrypted_header_bytes ==
              encrypted_object_magic.size() + key_name_bytes + salt_bytes);

store_key key_of_object(const store_key& key, byte_view salt, std::string_view name) {
    return derived_key(key, salt, "weft object " + std::string(name));
}

using cipher_work = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

// Ready for one block: no other block of the object has the same nonce.
cipher_work cipher_for(const store_key& own, std::uint64_t number, bool last, bool sealing) {
    byte_writer nonce;
    nonce.u64(number);
    nonce.u32(last ? 1 : 0);
    cipher_work work(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
    WEFT_CHECK(work != nullptr &&
               EVP_CipherInit_ex(work.get(), EVP_aes_256_gcm(), nullptr, octets_of(own.data()),
                                 octets_of(nonce.view().data()), sealing ? 1 : 0) == 1);
    return work;
}

} // namespace

bytes encrypt_object(const store_key& key, std::string_view name, byte_view content) {
    std::array<std::byte, salt_bytes> salt;
    WEFT_CHECK(RAND_bytes(octets_of(salt.data()), salt_bytes) == 1);
    store_key own = key_of_object(key, salt, name);
    std::size_t blocks = content.empty() ? 1 : (content.size() - 1) / encrypted_block_bytes + 1;
    byte_writer out;
    out.reserve(encrypted_header_bytes + content.size() + blocks * encrypted_tag_bytes);
    out.raw(as_bytes(encrypted_object_magic));
    out.raw(name_of_key(key));
    out.raw(salt);
    bytes encrypted(encrypted_block_bytes + encrypted_tag_bytes);
    for (std::size_t number = 0; number < blocks; ++number) {
        byte_view block = content.subspan(number * encrypted_block_bytes);
        block = block.first(std::min(block.size(), encrypted_block_bytes));
        cipher_work work = cipher_for(own, number, number + 1 == blocks, true);
        int size = 0;
        int more = 0;
        WEFT_CHECK(
            EVP_EncryptUpdate(work.get(), octets_of(encrypted.data()), &size,
                              octets_of(block.data()), static_cast<int>(block.size())) == 1 &&
            EVP_EncryptFinal_ex(work.get(), octets_of(encrypted.data()) + size, &more) == 1 &&
            EVP_CIPHER_CTX_ctrl(work.get(), EVP_CTRL_AEAD_GET_TAG, encrypted_tag_bytes,
                                encrypted.data() + block.size()) == 1);
        out.raw(byte_view(encrypted).first(block.size() + encrypted_tag_bytes));
    }
    return out.take();
}

bool is_encrypted(byte_view content) {
    return as_text(content).starts_with(encrypted_object_magic);
}

std::optional<std::uint64_t> decrypted_size(std::uint64_t encrypted_size) {
    if (encrypted_size < encrypted_header_bytes + encrypted_tag_bytes) return {};
    std::uint64_t blocks_bytes = encrypted_size - encrypted_header_bytes;
    std::uint64_t blocks = (blocks_bytes - 1) / (encrypted_block_bytes + encrypted_tag_bytes) + 1;
    if (blocks_bytes < blocks * encrypted_tag_bytes) return {};
    return blocks_bytes - blocks * encrypted_tag_bytes;
}

result<object_opener> object_opener::read(const store_key& key, std::string_view name,
                                          byte_view content) {
    byte_reader in(content);
    if (as_text(in.raw(encrypted_object_magic.size())) != encrypted_object_magic) {
        return fail(errc::invalid_argument,
                    "it is not encrypted: it was written without a key file");
    }
    byte_view sealed_with = in.raw(key_name_bytes);
    byte_view salt = in.raw(salt_bytes);
    if (!in.good()) return fail(errc::log_damaged, "it is cut off");
    bytes ours = name_of_key(key);
    if (!equal(sealed_with, ours)) {
        return fail(errc::invalid_argument,
                    "it is encrypted with another key (" + to_hex(sealed_with) +
                        ") than that of the key file (" + to_hex(ours) + ")");
    }
    return object_opener(key_of_object(key, salt, name));
}

result<void> object_opener::open(const block& from, bytes& into) const {
    if (from.encrypted.size() < encrypted_tag_bytes)
        return fail(errc::log_damaged, "it is cut off");
    std::size_t size = from.encrypted.size() - encrypted_tag_bytes;
    byte_view tag = from.encrypted.subspan(size);
    std::size_t before = into.size();
    into.resize(before + size);
    cipher_work work = cipher_for(own_, from.number, from.last, false);
    int filled = 0;
    int more = 0;
    bool good =
        EVP_DecryptUpdate(work.get(), octets_of(into.data()) + before, &filled,
                          octets_of(from.encrypted.data()), static_cast<int>(size)) == 1 &&
        EVP_CIPHER_CTX_ctrl(work.get(), EVP_CTRL_AEAD_SET_TAG, encrypted_tag_bytes,
                            const_cast<std::byte*>(tag.data())) == 1 &&
        EVP_DecryptFinal_ex(work.get(), octets_of(into.data()) + before + filled, &more) == 1;
    if (good) return {};
    into.resize(before); // what is not authentic is shown to nobody
    return fail(errc::log_damaged, "its block " + std::to_string(from.number) +
                                       " is damaged, or was cut off, moved or renamed");
}

} // namespace weft
