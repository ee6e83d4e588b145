#include "transport/tls_authorities.hpp"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

namespace weft {

// OpenSSL looks only where the system that built it keeps them. The static program and the wheel carry their
// OpenSSL to other systems.
void trust_system_authorities(SSL_CTX* context) {
    constexpr std::array bundles{
        "/etc/ssl/certs/ca-certificates.crt", // Debian, Ubuntu, Alpine, Arch
        "/etc/pki/tls/certs/ca-bundle.crt",   // Fedora, RHEL
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ssl/ca-bundle.pem", // openSUSE
        "/etc/ssl/cert.pem",
    };
    SSL_CTX_set_default_verify_paths(context);
    bool is_chosen = std::getenv(X509_get_default_cert_file_env()) != nullptr ||
                     std::getenv(X509_get_default_cert_dir_env()) != nullptr;
    std::error_code missing;
    if (is_chosen || std::filesystem::exists(X509_get_default_cert_file(), missing)) return;
    for (const char* bundle : bundles) {
        if (SSL_CTX_load_verify_locations(context, bundle, nullptr) == 1) break;
    }
    ERR_clear_error();
}

} // namespace weft
