#pragma once
#include "base/result.hpp"
#include "transport/byte_stream.hpp"
#include "transport/tls_keys.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

struct ssl_st; // of OpenSSL

namespace weft {

// The first byte that a client of TLS sends: the type of a handshake record (RFC 8446, 5.1).
inline constexpr char tls_first_byte = 22;

// A server with a random key, which its clients know by the pin. The source is tls_keys.cpp.
struct pinned_server {
    tls_keys::context context;
    std::string pin;
};
[[nodiscard]] result<pinned_server> new_pinned_server();

// TLS 1.3 over another stream. Asio has a stream for TLS, too, but that keeps 34 KiB of buffers for each
// connection. Here a connection has none until it writes.
class tls_stream final : public byte_stream {
public:
    // Call `greet` before any read or write.
    tls_stream(std::unique_ptr<byte_stream> below, tls_keys::context how, bool dials);
    ~tls_stream() override;
    tls_stream(const tls_stream&) = delete;
    tls_stream& operator=(const tls_stream&) = delete;

    // Tells the other side, in the greeting, by which name it was dialed: a proxy on the way may choose by
    // it. An address is not sent.
    void name_host(const std::string& host);
    // For a client that shows no key, before the greeting. The server must have the key of `pin`; else the
    // greeting fails with the text `other_key`. If `pin` is empty, the server must have a certificate for
    // `host` that the context trusts. Names the host, too.
    void expect(const std::string& host, const std::string& pin,
                std::string other_key =
                    "it has another key than the access token's cluster: take an access token "
                    "that was made there, with the secret that it has today");

    // Before the greeting. Uses the ticket up, if it has a session, and fills it with the next one.
    void resume(std::shared_ptr<tls_ticket> ticket);
    // Before the greeting, for a server that is not weft.
    void allow_tls_1_2();

    // Agrees on keys with the other side, and checks who that is. If `is_link`, the side that dialed also
    // waits until the other side has let it in. The error says what was refused, by whom and why.
    [[nodiscard]] boost::asio::awaitable<result<void>> greet(bool is_link);
    // The same in the caller's thread, for a client of HTTP.
    [[nodiscard]] result<void> greet_here();

    socket_type& socket() override { return below_->socket(); }
    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override;
    std::size_t write(const buffers& parts, error_code& failure) override;
    boost::asio::awaitable<std::tuple<error_code>> readable() override;
    boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) override;
    boost::asio::awaitable<void> end_writing() override;
    void close() override { below_->close(); }
    std::optional<error> why_ended() const override { return below_->why_ended(); }
    std::string explain(const error_code& failure) const override;
    std::optional<std::vector<std::string>> certified() const override;

private:
    struct openssl_bio;

    enum class step : std::uint8_t { done, reads, failed };
    [[nodiscard]] step shake_hands();
    [[nodiscard]] step await_welcome();
    [[nodiscard]] error_code fail_with(int returned);
    [[nodiscard]] error refusal() const;
    [[nodiscard]] bool is_still_trusted();
    [[nodiscard]] result<void> check_pin() const;
    void keep_ticket();
    void send_out(error_code& failure);
    [[nodiscard]] boost::asio::awaitable<error_code> wait_to_send(error_code why);

    std::unique_ptr<byte_stream> below_;
    std::unique_ptr<ssl_st, void (*)(ssl_st*)> session_;
    tls_keys::context context_;
    bool dials_;
    std::string pin_;
    std::string other_key_;
    std::shared_ptr<tls_ticket> ticket_; // until it is filled
    std::vector<std::byte> outgoing_;    // encrypted bytes on their way to `below_`
    std::size_t outgoing_sent_ = 0;      // how many of them have been sent
    std::size_t plain_bytes_ = 0;        // how many of the caller's bytes they encrypt
    bool holds_more_ = true;             // OpenSSL may hold bytes that were not read yet
    error_code socket_failure_;
    std::string problem_;
};

} // namespace weft
