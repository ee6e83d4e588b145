#pragma once
#include "base/env.hpp"
#include "base/result.hpp"
#include "base/tls_files.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

struct ssl_ctx_st; // of OpenSSL
struct ssl_session_st;
struct x509_st;

namespace weft {

// Lets the next connection to one URL resume the last one. Loop thread only.
struct tls_ticket {
    std::shared_ptr<ssl_session_st> session; // of OpenSSL; null if there is none
};

// The keys and certificates for TLS. They are made from a member's files, and made anew when these change.
// Any thread.
//
//   secret         every member derives the same key from it, and lets in everybody who has that key. There
//                  are no names and no dates
//   certificates   each member has its own. A member lets in everybody whose certificate was signed by an
//                  authority of `ca`, is not revoked and has not expired
class tls_keys {
public:
    // An SSL_CTX of OpenSSL. It stays valid when the files are read again.
    using context = std::shared_ptr<ssl_ctx_st>;

    // invalid_argument names the file, and what is wrong with it. `on_event` gets an event whenever the files
    // are read again.
    [[nodiscard]] static result<std::shared_ptr<tls_keys>>
    load(tls_files files, std::function<void(const log_event&)> on_event);

    // The context for links between members, where both sides show who they are.
    [[nodiscard]] context for_links();
    // Tickets are dropped when the files change.
    [[nodiscard]] std::shared_ptr<tls_ticket> ticket_for(const std::string& url);
    // The context for clients of HTTP and Redis, where only this side shows who it is.
    [[nodiscard]] context for_clients();
    // A hash by which clients know the key of this cluster. Empty with certificates: clients check these by
    // their authority.
    [[nodiscard]] std::string pin() const;
    // The key that HTTPS shows, also with certificates, as `curl --pinnedpubkey` takes it: "sha256//" and the
    // hash in Base64.
    [[nodiscard]] std::string curl_pin() const;
    // When this member's certificate expires, in Unix milliseconds; nothing if it never does.
    [[nodiscard]] std::optional<std::int64_t> ends_ms();
    // 24 hexadecimal digits of an HMAC of `text`, under a key that is derived from the secret for this
    // purpose alone. With certificates there is no shared secret, so anybody can compute them.
    [[nodiscard]] std::string proof_of(std::string_view text) const;
    // Compares two proofs in constant time.
    [[nodiscard]] static bool are_equal(std::string_view one, std::string_view other);

private:
    struct contexts {
        context links;
        context clients;
        std::string pin;
        std::string curl_pin;
        std::optional<std::int64_t> ends_ms;
        std::map<std::string, std::shared_ptr<tls_ticket>> tickets = {};
        std::array<unsigned char, 48> proof_key = {};
    };
    tls_keys(tls_files files, std::function<void(const log_event&)> on_event)
        : files_(std::move(files)), on_event_(std::move(on_event)) {}
    [[nodiscard]] static result<contexts> make(const tls_files& files);
    [[nodiscard]] std::string file_stamps() const;
    void reload_if_changed() const;
    void warn_if_exposed() const;

    const tls_files files_;
    std::function<void(const log_event&)> on_event_;
    mutable std::mutex lock_;
    mutable contexts current_;
    mutable std::string loaded_stamps_; // `file_stamps` when the files were read
    mutable std::chrono::steady_clock::time_point next_poll_;
};

// For a client of a node's HTTP port. It trusts the authorities in `ca`, or those of the system if `ca` is
// empty.
[[nodiscard]] result<tls_keys::context> client_context(const std::string& ca);

// For a client that knows the server by a pin alone. It trusts no authority.
[[nodiscard]] tls_keys::context pinned_context();

// Whether links with that context know each other by a secret, which gives nobody a name.
[[nodiscard]] bool is_by_secret(const ssl_ctx_st* context);

// The beginning of SHA-256 of the certificate's public key, with its algorithm, as hex.
[[nodiscard]] std::string pin_of(const x509_st* certificate);

// A new random secret, as the text of its file.
[[nodiscard]] std::string new_tls_secret();

} // namespace weft
