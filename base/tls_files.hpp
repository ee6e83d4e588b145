#pragma once
#include <string>

namespace weft {

// The files by which the members of a cluster know each other: a secret, or certificates in PEM. A file that
// changed is read again for the next connection.
struct tls_files {
    std::string secret = {}; // the same at all members: 'weft secret new' makes one
    // This member's certificate. The certificates between it and its authority may follow in the file.
    std::string cert = {};
    std::string key = {}; // of that certificate; empty if `cert` holds the key, too
    // Certificates of the authorities that sign members. Their lists of revoked certificates may follow.
    std::string ca = {};

    // Whether a secret or a certificate is named, so that TLS can be used.
    [[nodiscard]] bool given() const { return !secret.empty() || !cert.empty(); }
    bool operator==(const tls_files&) const = default;
};

} // namespace weft
