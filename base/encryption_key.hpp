#pragma once
#include "base/bytes.hpp"

#include <optional>
#include <string>
#include <utility>

namespace weft {

// The key of a directory or of an archive: docs/security.md. It names a file, or it holds the key itself.
//
//   options.dir_key = "/etc/app/dir.key";
//   options.dir_key = weft::encryption_key::of_bytes(from_the_keychain);
class encryption_key {
public:
    // No key, so nothing is encrypted.
    encryption_key() = default;
    // A file with 64 hexadecimal digits, as `openssl rand -hex 32` prints them. An empty name does not mean
    // "no key": it is refused where the key is used, so that a missing setting never turns encryption off.
    // NOLINTNEXTLINE(google-explicit-constructor): a file's name is the usual way to give a key
    encryption_key(std::string file) : given_(true), file_(std::move(file)) {}
    // The same for a C string. Null is an empty name.
    // NOLINTNEXTLINE(google-explicit-constructor): as above
    encryption_key(const char* file) : encryption_key(std::string(file == nullptr ? "" : file)) {}

    // The key's 32 bytes, or the text of a key file. `file` names their source in messages, and is not read.
    [[nodiscard]] static encryption_key of_bytes(byte_view secret, std::string file = {}) {
        encryption_key out(std::move(file));
        out.secret_.emplace(secret.begin(), secret.end());
        return out;
    }

    // False only for a key that was made without arguments.
    [[nodiscard]] bool given() const { return given_; }
    // Empty if the key is not from a file.
    [[nodiscard]] const std::string& file() const { return file_; }
    // Nothing if the key is still to be read from its file.
    [[nodiscard]] const std::optional<bytes>& secret() const { return secret_; }

    bool operator==(const encryption_key&) const = default;

private:
    bool given_ = false;
    std::string file_;
    std::optional<bytes> secret_;
};

} // namespace weft
