#include "recovery/stores/s3_connection.hpp"

#include "base/plain_text.hpp"
#include "transport/name_lookup.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_url.hpp"
#include "transport/tls_authorities.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace weft {
namespace {

namespace net = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using tls_stream = net::ssl::stream<beast::tcp_stream>;
using steady = std::chrono::steady_clock;
using answer_parser = http::response_parser<http::vector_body<std::byte>>;

// Services close connections that were idle for some seconds, and routers forget them silently.
constexpr std::chrono::seconds idle_max{10};

class http_connection final : public s3_connection {
public:
    http_connection(s3_endpoint to, std::uint32_t quiet_ms_max, net::ssl::context trusted)
        : to_(std::move(to)), quiet_max_(quiet_ms_max), trusted_(std::move(trusted)) {}

    result<s3_answer> exchange(const s3_request& request, std::uint64_t body_bytes_max) override {
        if (steady::now() - last_used_ > idle_max) stream_.reset();
        if (!stream_) {
            if (auto connected = connect(); !connected) {
                stream_.reset();
                return fail(connected.error());
            }
        }
        auto answer = send_and_receive(request, body_bytes_max);
        if (!answer) stream_.reset();
        last_used_ = steady::now();
        return answer;
    }

    bool used() const override { return stream_.has_value(); }

private:
    using when_done = std::function<void(const error_code&, std::size_t)>;

    // Runs one operation to its end, or for as long as one may take. Returns how many bytes it moved.
    template <class Start>
    std::size_t wait(error_code& outcome, Start start) {
        std::size_t moved = 0;
        stream_->next_layer().expires_after(quiet_max_);
        start([&](const error_code& failure, std::size_t bytes) {
            outcome = failure;
            moved = bytes;
        });
        context_.restart();
        context_.run();
        return moved;
    }

    // The connection as a stream that waits, with or without TLS. Beast's asynchronous functions would take
    // twice as long to compile, for each kind of stream.
    struct waiting_stream {
        http_connection& over;

        template <class Buffers>
        std::size_t read_some(const Buffers& into, error_code& failure) {
            return over.wait(failure, [&](when_done done) {
                net::mutable_buffer one = *net::buffer_sequence_begin(into);
                if (over.to_.tls) return over.stream_->async_read_some(one, std::move(done));
                over.stream_->next_layer().async_read_some(one, std::move(done));
            });
        }
        template <class Buffers>
        std::size_t write_some(const Buffers& parts, error_code& failure) {
            std::vector<net::const_buffer> all(net::buffer_sequence_begin(parts),
                                               net::buffer_sequence_end(parts));
            return over.wait(failure, [&](when_done done) {
                if (over.to_.tls) return over.stream_->async_write_some(all, std::move(done));
                over.stream_->next_layer().async_write_some(all, std::move(done));
            });
        }
        // Beast asks for these two as well, and calls neither.
        template <class Buffers>
        std::size_t read_some(const Buffers& into);
        template <class Buffers>
        std::size_t write_some(const Buffers& parts);
    };

    [[nodiscard]] std::string reason(const error_code& failure) const {
        if (failure != beast::error::timeout) return failure.message();
        return "no data was transferred for " + std::to_string(quiet_max_.count()) + " ms";
    }

    result<void> connect() {
        std::string port = std::to_string(to_.port);
        std::string where = to_.host + ", port " + port + ": ";
        auto found =
            look_up_within(static_cast<std::uint32_t>(quiet_max_.count()), to_.host, to_.port);
        if (found.at.empty())
            return fail(errc::unreachable, where + "no address: " + found.problem);
        error_code failure;
        for (const auto& one : found.at) {
            stream_.emplace(context_, trusted_);
            beast::tcp_stream& tcp = stream_->next_layer();
            failure = open_socket(tcp.socket(), one.protocol());
            if (!failure)
                wait(failure, [&](const when_done& done) {
                    tcp.async_connect(one, [done](const error_code& f) { done(f, 0); });
                });
            if (!failure) break;
        }
        if (failure) return fail(errc::unreachable, where + reason(failure));
        stream_->next_layer().socket().set_option(net::ip::tcp::no_delay(true), failure);
        buffer_.clear();
        return to_.tls ? shake_hands(where) : result<void>{};
    }

    result<void> shake_hands(const std::string& where) {
        SSL* session = stream_->native_handle();
        if (std::string name = tls_server_name(to_.host); !name.empty()) {
            SSL_set_tlsext_host_name(session, name.c_str());
            SSL_set1_host(session, name.c_str());
        } else {
            X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), to_.host.c_str());
        }
        error_code failure;
        wait(failure, [&](const when_done& done) {
            stream_->async_handshake(net::ssl::stream_base::client,
                                     [done](const error_code& f) { done(f, 0); });
        });
        if (!failure) return {};
        long doubt = SSL_get_verify_result(session);
        if (doubt == X509_V_OK) return fail(errc::link_lost, where + "TLS: " + reason(failure));
        return fail(
            errc::io_failed,
            where + "its certificate is not trusted (" + X509_verify_cert_error_string(doubt) +
                "); name a file with the certificate that signed it, in AWS_CA_BUNDLE for example");
    }

    result<s3_answer> send_and_receive(const s3_request& request, std::uint64_t body_bytes_max) {
        std::string target = escaped_path(request);
        if (!request.query.empty()) target += "?" + escaped_query(request);
        http::request<http::span_body<const std::byte>> out{http::string_to_verb(request.method),
                                                            target, 11};
        for (const auto& [name, content] : request.headers) out.set(name, content);
        // There are services that take no object without a type.
        if (request.method == "PUT") out.set(http::field::content_type, "application/octet-stream");
        out.body() = {request.body.data(), request.body.size()};
        out.prepare_payload();
        http::request_serializer<http::span_body<const std::byte>> left(out);
        waiting_stream stream{*this};
        error_code failure;
        while (!failure && !left.is_done()) http::write_some(stream, left, failure);
        // A service that refuses a request may answer and close before it has read all; the answer says why.
        bool closed = failure == net::error::broken_pipe || failure == net::error::connection_reset;
        if (failure && !closed) return lost(failure);

        answer_parser parser;
        parser.body_limit(body_bytes_max);
        parser.skip(request.method == "HEAD");
        failure = {};
        while (!failure && !parser.is_done()) {
            // Beast 1.81 asserts that it sees the end of a body in chunks in one piece.
            constexpr std::size_t last_chunk = 5;
            constexpr std::size_t read_bytes = 65'536;
            while (!failure && parser.is_header_done() && parser.chunked() &&
                   buffer_.size() < last_chunk)
                buffer_.commit(stream.read_some(buffer_.prepare(read_bytes), failure));
            if (!failure) http::read_some(stream, buffer_, parser, failure);
        }
        if (failure == http::error::body_limit) {
            return fail(errc::over_limit, to_.host + " sends more than the " +
                                              std::to_string(body_bytes_max) +
                                              " bytes that were expected");
        }
        if (failure) return lost(failure);
        return take_answer(parser.release());
    }

    [[nodiscard]] tl::unexpected<error> lost(const error_code& failure) const {
        return fail(errc::link_lost, to_.host + ": the connection broke: " + reason(failure));
    }

    s3_answer take_answer(answer_parser::value_type&& from) {
        s3_answer out{.status = from.result_int()};
        for (const auto& field : from) {
            out.headers.emplace(lower_case(field.name_string()), field.value());
        }
        out.body = std::move(from.body());
        if (!from.keep_alive()) stream_.reset();
        return out;
    }

    s3_endpoint to_;
    std::chrono::milliseconds quiet_max_;
    net::io_context context_{1};
    net::ssl::context trusted_;
    std::optional<tls_stream> stream_; // without TLS only its lower layer is used
    steady::time_point last_used_;
    beast::flat_buffer buffer_;
};

} // namespace

result<std::unique_ptr<s3_connection>> open_s3_connection(s3_endpoint to,
                                                          std::uint32_t quiet_ms_max) {
    net::ssl::context trusted(net::ssl::context::tls_client);
    SSL_CTX_set_min_proto_version(trusted.native_handle(), TLS1_2_VERSION);
    trusted.set_verify_mode(net::ssl::verify_peer);
    error_code failure;
    if (to.ca_file.empty()) {
        trust_system_authorities(trusted.native_handle());
    } else {
        trusted.load_verify_file(to.ca_file, failure);
    }
    if (failure && to.tls)
        return fail(errc::invalid_argument,
                    to.ca_file + ": no file of certificates: " + failure.message());
    return std::make_unique<http_connection>(std::move(to), quiet_ms_max, std::move(trusted));
}

} // namespace weft
