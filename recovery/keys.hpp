#pragma once
#include "base/bytes.hpp"
#include "base/encryption_key.hpp"
#include "base/result.hpp"

#include <array>
#include <cstddef>
#include <string>

// The keys of archives and of directories: how they are read, named and derived.
namespace weft {

using store_key = std::array<std::byte, 32>;

inline constexpr std::size_t key_name_bytes = 8;

// The key in a file: 64 hexadecimal digits, as `openssl rand -hex 32` prints them.
//
//   invalid_argument   no such file, or something else is in it
[[nodiscard]] result<store_key> read_key_file(const std::string& path);
// The bytes of a key that is given, from its file if need be. Errors as above.
[[nodiscard]] result<store_key> secret_of(const encryption_key& key);

// A new key that is kept nowhere.
[[nodiscard]] encryption_key random_key();

// HKDF-SHA256. Without a salt it is 32 zero bytes.
[[nodiscard]] store_key derived_key(const store_key& key, byte_view salt,
                                    const std::string& purpose);
[[nodiscard]] store_key derived_key(const store_key& key, const std::string& purpose);

// The public name of a key. It tells keys apart, and nothing about them.
[[nodiscard]] bytes name_of_key(const store_key& key);

// Bytes as OpenSSL takes them.
[[nodiscard]] inline unsigned char* octets_of(std::byte* data) {
    return reinterpret_cast<unsigned char*>(data);
}
[[nodiscard]] inline const unsigned char* octets_of(const std::byte* data) {
    return reinterpret_cast<const unsigned char*>(data);
}

} // namespace weft
