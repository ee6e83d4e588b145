#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "recovery/keys.hpp" // IWYU pragma: export

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

// Encrypted objects (docs/internals/formats.md): a header with a random salt, then blocks encrypted with
// AES-256-GCM, so that a part can be read alone. A block decrypts only under its object's name and at its own
// position. Whether it is the last block is authenticated too.
namespace weft {

inline constexpr std::size_t encrypted_header_bytes = 48;
// Before encryption. The last block may be shorter.
inline constexpr std::size_t encrypted_block_bytes = 64U << 10U;
inline constexpr std::size_t encrypted_tag_bytes = 16; // after each block

[[nodiscard]] bytes encrypt_object(const store_key& key, std::string_view name, byte_view content);

// Whether an object that begins so is an encrypted one.
[[nodiscard]] bool is_encrypted(byte_view content);

// How long the content of an encrypted object of that size is; nothing if there can be none.
[[nodiscard]] std::optional<std::uint64_t> decrypted_size(std::uint64_t encrypted_size);

// Opens the blocks of one object.
class object_opener {
public:
    // `content` begins with the header.
    //
    //   invalid_argument   not encrypted, or with another key
    [[nodiscard]] static result<object_opener> read(const store_key& key, std::string_view name,
                                                    byte_view content);

    struct block {
        std::uint64_t number = 0;
        bool last = false;
        byte_view encrypted; // with its tag
    };
    // Appends what is in the block. log_damaged if it is not what was written there
    [[nodiscard]] result<void> open(const block& from, bytes& into) const;

private:
    explicit object_opener(const store_key& own) : own_(own) {}

    store_key own_; // the object's
};

} // namespace weft
