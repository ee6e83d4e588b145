#include "transport/tls_stream.hpp"

#include "transport/sockets.hpp"
#include "transport/stream_url.hpp"

#include <boost/asio/error.hpp>

#include <array>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <span>

namespace weft {
namespace {

namespace net = boost::asio;
using boost::system::error_code;

// How many bytes one write encrypts at most.
constexpr std::size_t write_bytes = 256U << 10U;

// Explains an error of OpenSSL: why the other side does not let this one in, or which protocol it speaks.
std::string explain_tls_error(int reason) {
    const std::string ours = "the other side refuses the certificate of this one: ";
    switch (reason) {
        case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED: return ours + "it expired";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED: return ours + "it was revoked";
        case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
            return ours + "it is not valid yet by the clock there, or damaged";
        case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
            return ours + "it has another secret, or trusts another authority (--secret, --tls-ca)";
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED: return ours + "there is none";
        case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
            return "the other side speaks no TLS 1.3; or it wants TLS, and got something else";
        case SSL_R_UNSUPPORTED_PROTOCOL:
            return "the other side speaks TLS 1.2 or older, and weft TLS 1.3 only";
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
            return "the other side showed no certificate: a member needs --secret or --tls-cert";
        case SSL_R_HTTP_REQUEST: return "the other side speaks HTTP, and no TLS";
        case SSL_R_WRONG_VERSION_NUMBER:
        case SSL_R_PACKET_LENGTH_TOO_LONG:
        case SSL_R_BAD_RECORD_TYPE:
        case SSL_R_RECORD_LENGTH_MISMATCH:
        case SSL_R_UNEXPECTED_MESSAGE:
            return "the other side speaks no TLS: give both sides the same scheme, such as tls: or "
                   "tcp:";
        default: return {};
    }
}

} // namespace

// Passes bytes between the stream below and OpenSSL. What OpenSSL writes is gathered, so that many records
// leave in one system call. OpenSSL's own way to write to a socket would end the process by a signal if the
// other side has closed it.
struct tls_stream::openssl_bio {
    static tls_stream& of(BIO* which) { return *static_cast<tls_stream*>(BIO_get_data(which)); }

    static int read(BIO* which, char* into, std::size_t size, std::size_t* got) {
        tls_stream& self = of(which);
        BIO_clear_retry_flags(which);
        error_code failure;
        *got = self.below_->read(net::buffer(into, size), failure);
        if (would_block(failure)) BIO_set_retry_read(which);
        if (failure && !would_block(failure)) self.socket_failure_ = failure;
        return *got > 0 ? 1 : 0;
    }
    static int write(BIO* which, const char* from, std::size_t size, std::size_t* put) {
        auto all = std::as_bytes(std::span(from, size));
        tls_stream& self = of(which);
        self.outgoing_.insert(self.outgoing_.end(), all.begin(), all.end());
        *put = size;
        return 1;
    }
    static long control(BIO* /*which*/, int what, long /*number*/, void* /*more*/) {
        return what == BIO_CTRL_FLUSH ? 1 : 0;
    }

    static const BIO_METHOD* methods() {
        static BIO_METHOD* const all = [] {
            BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "weft");
            BIO_meth_set_read_ex(made, read);
            BIO_meth_set_write_ex(made, write);
            BIO_meth_set_ctrl(made, control);
            return made;
        }();
        return all;
    }
};

tls_stream::tls_stream(std::unique_ptr<byte_stream> below, tls_keys::context how, bool dials)
    : below_(std::move(below)), session_(SSL_new(how.get()), SSL_free), context_(std::move(how)),
      dials_(dials) {
    BIO* between = BIO_new(openssl_bio::methods());
    BIO_set_data(between, this);
    BIO_set_init(between, 1);
    SSL_set_bio(session_.get(), between, between);
    SSL_set_app_data(session_.get(), &problem_); // where tls_keys says who is not let in, and why
    if (dials) {
        SSL_set_connect_state(session_.get());
    } else {
        SSL_set_accept_state(session_.get());
    }
}

// OpenSSL forgets the session of a connection that was not shut down.
tls_stream::~tls_stream() { SSL_set_shutdown(session_.get(), SSL_SENT_SHUTDOWN); }

void tls_stream::resume(std::shared_ptr<tls_ticket> ticket) {
    if (auto last = std::exchange(ticket->session, nullptr))
        SSL_set_session(session_.get(), last.get());
    ticket_ = std::move(ticket);
}

// The ticket comes before the other side's first bytes.
void tls_stream::keep_ticket() {
    if (auto ticket = std::exchange(ticket_, nullptr))
        ticket->session.reset(SSL_SESSION_dup(SSL_get0_session(session_.get())), SSL_SESSION_free);
}

// A resumed session shows no certificates, and those that it began with may have expired.
bool tls_stream::is_still_trusted() {
    SSL* session = session_.get();
    if (SSL_session_reused(session) == 0 || is_by_secret(context_.get())) return true;
    std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(X509_STORE_CTX_new(),
                                                                     X509_STORE_CTX_free);
    if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context_.get()),
                                      SSL_get0_peer_certificate(session),
                                      SSL_get_peer_cert_chain(session)) != 1)
        return false;
    X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check.get()), SSL_get0_param(session));
    X509_STORE_CTX_set_ex_data(check.get(), SSL_get_ex_data_X509_STORE_CTX_idx(), session);
    X509_STORE_CTX_set_verify_cb(check.get(), SSL_get_verify_callback(session));
    return X509_verify_cert(check.get()) == 1;
}

void tls_stream::name_host(const std::string& host) {
    std::string server_name = tls_server_name(host);
    if (!server_name.empty()) SSL_set_tlsext_host_name(session_.get(), server_name.c_str());
}

void tls_stream::expect(const std::string& host, const std::string& pin, std::string other_key) {
    SSL* session = session_.get();
    pin_ = pin;
    other_key_ = std::move(other_key);
    name_host(host);
    SSL_set_verify(session, pin.empty() ? SSL_VERIFY_PEER : SSL_VERIFY_NONE,
                   SSL_get_verify_callback(session));
    if (!pin.empty()) return;
    if (std::string wanted = tls_server_name(host); !wanted.empty()) {
        SSL_set1_host(session, wanted.c_str());
    } else {
        X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str());
    }
}

void tls_stream::allow_tls_1_2() { SSL_set_min_proto_version(session_.get(), TLS1_2_VERSION); }

tls_stream::step tls_stream::shake_hands() {
    ERR_clear_error();
    int returned = SSL_do_handshake(session_.get());
    if (returned == 1) return is_still_trusted() ? step::done : step::failed;
    error_code failure = fail_with(returned);
    return would_block(failure) ? step::reads : step::failed;
}

// For the side that dialed. Its handshake is done before the other side has decided whether to refuse it. If
// the other side accepts, a ticket arrives, or its first bytes.
tls_stream::step tls_stream::await_welcome() {
    char first = 0;
    ERR_clear_error();
    int returned = SSL_peek(session_.get(), &first, 1);
    if (returned == 1 || SSL_session_reused(session_.get()) == 1 ||
        SSL_SESSION_is_resumable(SSL_get0_session(session_.get())) == 1)
        return step::done;
    error_code failure = fail_with(returned);
    return would_block(failure) ? step::reads : step::failed;
}

error tls_stream::refusal() const {
    if (!problem_.empty()) return {errc::unreachable, problem_};
    return below_->why_ended().value_or(
        error{errc::unreachable, "the connection ended during the TLS handshake: the other side "
                                 "refused it, speaks no TLS, or went away"});
}

net::awaitable<result<void>> tls_stream::greet(bool is_link) {
    for (bool greeted = false;;) {
        step next = greeted ? await_welcome() : shake_hands();
        error_code failure;
        while (outgoing_sent_ < outgoing_.size()) {
            send_out(failure);
            if (failure) failure = co_await wait_to_send(failure);
            if (failure) break;
        }
        if (next == step::done && (greeted || !dials_ || !is_link)) co_return check_pin();
        if (next == step::failed || failure) co_return fail(refusal());
        if (next == step::done) {
            greeted = true;
            continue;
        }
        auto [broken] = co_await below_->readable();
        if (broken) co_return fail(refusal());
    }
}

result<void> tls_stream::greet_here() {
    for (;;) {
        step next = shake_hands();
        error_code failure;
        while (outgoing_sent_ < outgoing_.size() && !failure) {
            send_out(failure);
            if (!would_block(failure)) continue;
            await_socket(descriptor_of(socket()), true);
            failure = {};
        }
        if (next == step::failed || failure) return fail(refusal());
        if (next == step::done) break;
        await_socket(descriptor_of(socket()), false);
    }
    return check_pin();
}

result<void> tls_stream::check_pin() const {
    if (pin_.empty()) return {};
    const X509* theirs = SSL_get0_peer_certificate(session_.get());
    if (theirs != nullptr && pin_of(theirs) == pin_) return {};
    return fail(errc::unreachable, other_key_);
}

error_code tls_stream::fail_with(int returned) {
    int kind = SSL_get_error(session_.get(), returned);
    if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE) return net::error::would_block;
    if (kind == SSL_ERROR_ZERO_RETURN) return net::error::eof;
    int reason = ERR_GET_REASON(ERR_peek_error());
    bool ended = reason == SSL_R_UNEXPECTED_EOF_WHILE_READING || kind == SSL_ERROR_SYSCALL;
    if (!ended && problem_.empty()) {
        problem_ = explain_tls_error(reason);
        const char* description = ERR_reason_error_string(ERR_peek_error());
        if (problem_.empty())
            problem_ = "TLS: " + std::string(description == nullptr ? "?" : description);
    }
    ERR_clear_error();
    if (!ended) return net::error::connection_aborted;
    return socket_failure_ ? socket_failure_ : error_code(net::error::eof);
}

std::size_t tls_stream::read(net::mutable_buffer into, error_code& failure) {
    auto* at = static_cast<std::byte*>(into.data());
    std::size_t size = 0;
    while (size < into.size()) {
        std::size_t got = 0;
        ERR_clear_error();
        int returned = SSL_read_ex(session_.get(), at + size, into.size() - size, &got);
        size += got;
        if (got > 0) keep_ticket();
        if (returned == 1) continue;
        failure = fail_with(returned);
        holds_more_ = false;
        if (size > 0) failure = {}; // the next read reports it
        return size;
    }
    holds_more_ = true;
    return size;
}

void tls_stream::send_out(error_code& failure) {
    net::const_buffer rest(outgoing_.data() + outgoing_sent_, outgoing_.size() - outgoing_sent_);
    outgoing_sent_ += below_->write({rest}, failure);
    if (outgoing_sent_ < outgoing_.size()) return;
    outgoing_sent_ = 0;
    outgoing_ = std::vector<std::byte>(); // `= {}` would keep the memory of each idle link
}

// Goes on after `send_out` has failed, if that can help. A WebSocket takes only writes that wait.
net::awaitable<error_code> tls_stream::wait_to_send(error_code why) {
    if (would_block(why)) std::tie(why) = co_await below_->writable();
    if (why != net::error::operation_not_supported) co_return why;
    std::vector<std::byte> all = std::exchange(outgoing_, {}); // a read may add more meanwhile
    for (std::size_t at = 0; at < all.size();) {
        buffers rest{net::buffer(all) + at};
        auto [failure, size] = co_await below_->write_some(rest);
        if (failure) co_return failure;
        at += size;
    }
    co_return error_code();
}

std::size_t tls_stream::write(const buffers& parts, error_code& failure) {
    if (plain_bytes_ == 0) {
        constexpr std::size_t record_overhead = 32; // for each part, and each 16 KiB
        const std::size_t plain = std::min(net::buffer_size(parts), write_bytes);
        outgoing_.reserve(plain +
                          record_overhead * (parts.size() + plain / SSL3_RT_MAX_PLAIN_LENGTH));
        for (const net::const_buffer& part : parts) {
            std::size_t put = 0;
            std::size_t size = std::min(part.size(), write_bytes - plain_bytes_);
            if (size == 0) continue;
            ERR_clear_error();
            int returned = SSL_write_ex(session_.get(), part.data(), size, &put);
            if (returned != 1) {
                failure = fail_with(returned);
                return 0;
            }
            plain_bytes_ += put;
        }
    }
    while (!outgoing_.empty()) {
        send_out(failure);
        if (failure) return 0;
    }
    return std::exchange(plain_bytes_, 0);
}

net::awaitable<std::tuple<error_code>> tls_stream::readable() {
    if (!holds_more_) co_return co_await below_->readable();
    co_return std::tuple(error_code());
}

// The caller keeps them. NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
net::awaitable<std::tuple<error_code, std::size_t>> tls_stream::write_some(const buffers& parts) {
    for (;;) {
        error_code failure;
        std::size_t size = write(parts, failure);
        if (!failure) co_return std::tuple(failure, size);
        failure = co_await wait_to_send(failure);
        if (failure) co_return std::tuple(failure, std::size_t{0});
    }
}

net::awaitable<void> tls_stream::end_writing() {
    ERR_clear_error();
    SSL_shutdown(session_.get());
    // These few bytes leave at once. If they cannot, the other side sees the end without them.
    error_code ignored;
    if (!outgoing_.empty()) send_out(ignored);
    co_await below_->end_writing();
}

std::string tls_stream::explain(const error_code& failure) const {
    return problem_.empty() ? failure.message() : problem_;
}

std::optional<std::vector<std::string>> tls_stream::certified() const {
    const X509* theirs = SSL_get0_peer_certificate(session_.get());
    if (theirs == nullptr || is_by_secret(context_.get()) || !pin_.empty()) return std::nullopt;
    std::vector<std::string> out;
    std::array<char, 256> name{};
    int size = X509_NAME_get_text_by_NID(X509_get_subject_name(theirs), NID_commonName, name.data(),
                                         name.size());
    if (size > 0) out.emplace_back(name.data(), static_cast<std::size_t>(size));
    auto* all = static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(theirs, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(all); ++i) {
        const GENERAL_NAME* one = sk_GENERAL_NAME_value(all, i);
        if (one->type != GEN_DNS) continue;
        const auto* text = reinterpret_cast<const char*>(ASN1_STRING_get0_data(one->d.dNSName));
        out.emplace_back(text, static_cast<std::size_t>(ASN1_STRING_length(one->d.dNSName)));
    }
    GENERAL_NAMES_free(all);
    return out;
}

} // namespace weft
