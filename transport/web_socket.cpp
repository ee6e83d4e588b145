#include "transport/web_socket.hpp"

#include "transport/beast_stream.hpp"
#include "transport/registry.hpp"
#include "transport/stream_url.hpp"

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/websocket/rfc6455.hpp>
#include <boost/beast/websocket/stream.hpp>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

namespace weft {
namespace {

namespace net = boost::asio;
namespace http = boost::beast::http;
namespace websocket = boost::beast::websocket;
using boost::system::error_code;

constexpr const char* protocol = "weft"; // as both sides name what they speak inside
// The read buffer is small while a WebSocket waits for bytes, and grows while more arrive.
constexpr std::size_t idle_buffer_bytes = 512;
constexpr std::size_t busy_buffer_bytes = 64U << 10U;
// The size of one message. The queue of a slow link must get shorter now and then, or the link seems to stand
// still.
constexpr std::size_t message_bytes = 256U << 10U;

// The answer to a request that gets no WebSocket.
std::string refusal(http::status status, std::string_view why, bool with_body) {
    std::string out = "HTTP/1.1 " + std::to_string(static_cast<unsigned>(status)) + " " +
                      std::string(http::obsolete_reason(status)) + "\r\nConnection: close\r\n";
    if (status == http::status::upgrade_required) out += "Upgrade: websocket\r\n";
    out += "Content-Type: text/plain; charset=utf-8\r\nContent-Length: " +
           std::to_string(why.size() + 1) + "\r\n\r\n";
    if (with_body) out += std::string(why) + "\n";
    return out;
}

// The stream below a WebSocket that we dialed. A read fails with upgrade_declined as soon as the answer has
// another status than 101, the one that has no body. Beast's handshake would read the body of such an answer.
// In 1.81 it asserts that the end of a chunked body comes in one piece, and throws at a long trailer.
class status_checked_stream final : public byte_stream {
public:
    explicit status_checked_stream(std::unique_ptr<byte_stream> below) : below_(std::move(below)) {}

    std::size_t read(net::mutable_buffer into, error_code& failure) override {
        std::size_t size = below_->read(into, failure);
        if (first_.size() == status_end) return size;
        first_.append(static_cast<const char*>(into.data()),
                      std::min(size, status_end - first_.size()));
        if (first_.size() < status_end || !first_.starts_with("HTTP/")) return size;
        const char* end = first_.data() + status_end;
        bool is_status = std::from_chars(end - 3, end, status_).ptr == end; // else Beast refuses it
        if (!is_status || status_ == 101) return size;
        failure = websocket::error::upgrade_declined;
        return 0;
    }
    std::string explain(const error_code& failure) const override {
        if (failure != websocket::error::upgrade_declined) return below_->explain(failure);
        return "HTTP status " + std::to_string(status_) +
               " instead of a WebSocket: a node has to listen there at ws: or wss:, and a "
               "proxy before it has to let WebSockets through";
    }

    socket_type& socket() override { return below_->socket(); }
    std::size_t write(const buffers& parts, error_code& failure) override {
        return below_->write(parts, failure);
    }
    net::awaitable<std::tuple<error_code>> readable() override { return below_->readable(); }
    net::awaitable<std::tuple<error_code, std::size_t>> write_some(const buffers& parts) override {
        return below_->write_some(parts);
    }
    net::awaitable<void> end_writing() override { return below_->end_writing(); }
    std::optional<std::vector<std::string>> certified() const override {
        return below_->certified();
    }

private:
    static constexpr std::size_t status_end = std::string_view("HTTP/1.1 101").size();

    std::unique_ptr<byte_stream> below_;
    std::string first_; // the first bytes of the answer, up to status_end
    unsigned status_ = 0;
};

class web_socket final : public byte_stream {
public:
    explicit web_socket(std::unique_ptr<byte_stream> below) : ws_(beast_stream(std::move(below))) {
        ws_.binary(true);
        ws_.auto_fragment(false);
        ws_.write_buffer_bytes(busy_buffer_bytes);
        ws_.read_message_max(0);
    }

    net::awaitable<error_code> begin(std::string dialed) {
        if (dialed.empty()) {
            auto answers = [](websocket::response_type& answer) {
                answer.set(http::field::sec_websocket_protocol, protocol);
            };
            ws_.set_option(websocket::stream_base::decorator(answers));
            // Only the header is read. Beast's accept would read a body, too, and in 1.81 it asserts that the
            // end of a chunked body comes in one piece. A request for a WebSocket has no body, and its sender
            // waits for the answer.
            boost::beast::flat_buffer arrived;
            http::request_parser<http::empty_body> asked;
            auto [unread, size] =
                co_await http::async_read_header(ws_.next_layer(), arrived, asked, no_throw);
            if (unread) co_return unread;
            bool only_header =
                asked.get().method() == http::verb::head; // no body is answered to it
            if (asked.get().count(http::field::origin) > 0) {
                why_refused_ =
                    "a web page asks for a link, or a proxy that adds the header Origin, "
                    "and only members get one";
                co_await refuse(http::status::forbidden,
                                "only members of the cluster get a link, and no web page",
                                !only_header);
                co_return websocket::error::upgrade_declined;
            }
            if (!websocket::is_upgrade(asked.get())) {
                co_await refuse(http::status::upgrade_required,
                                "members of a weft cluster link here, by WebSocket; HTTP and the "
                                "web page are at the address of --http",
                                !only_header);
                co_return websocket::error::no_connection;
            }
            if (arrived.size() > 0) co_return http::error::unexpected_body;
            auto [failure] = co_await ws_.async_accept(asked.get(), no_throw);
            co_return failure;
        }
        auto asks = [](websocket::request_type& request) {
            request.set(http::field::sec_websocket_protocol, protocol);
        };
        ws_.set_option(websocket::stream_base::decorator(asks));
        host_and_port to = *parse_host_and_port(dialed);
        std::string host =
            host_header(to.host, to.port, url_scheme(dialed).ends_with("ws") ? 80 : 443);
        auto [failure] = co_await ws_.async_handshake(host, to.path, no_throw);
        co_return failure;
    }
    [[nodiscard]] std::string why_not_begun(const error_code& failure, bool dialed) const {
        if (!why_refused_.empty()) return why_refused_;
        if (failure == websocket::error::upgrade_declined) return explain(failure);
        bool spoke =
            failure.category() == make_error_code(http::error::end_of_stream).category() ||
            failure.category() == make_error_code(websocket::error::no_connection).category();
        if (!spoke) return ws_.next_layer().below().explain(failure);
        return std::string(dialed ? "it does not answer as a WebSocket server"
                                  : "it does not ask for a WebSocket") +
               " (" + failure.message() + "): the scheme of its URL must be the same as here";
    }

    socket_type& socket() override { return ws_.next_layer().below().socket(); }

    std::size_t read(net::mutable_buffer into, error_code& failure) override {
        if (read_ == filled_) {
            failure = std::exchange(ended_, {});
            if (!failure) failure = net::error::would_block;
            return 0;
        }
        std::size_t size = std::min(into.size(), filled_ - read_);
        std::memcpy(into.data(), buffer_.data() + read_, size);
        read_ += size;
        return size;
    }
    net::awaitable<std::tuple<error_code>> readable() override {
        if (read_ < filled_) co_return std::tuple(error_code());
        buffer_.resize(filled_ == buffer_.size()
                           ? std::clamp(4 * filled_, idle_buffer_bytes, busy_buffer_bytes)
                           : std::max(idle_buffer_bytes, buffer_.size() / 4));
        buffer_.shrink_to_fit();
        read_ = filled_ = 0;
        auto into = net::buffer(buffer_);
        auto [failure, size] = co_await ws_.async_read_some(into, no_throw);
        filled_ = size;
        if (failure == websocket::error::closed) failure = net::error::eof;
        if (size > 0) { // the next read reports the failure
            ended_ = failure;
            failure = {};
        }
        co_return std::tuple(failure);
    }

    std::size_t write(const buffers& /*parts*/, error_code& failure) override {
        failure = net::error::operation_not_supported; // links wait for what they write
        return 0;
    }
    // The caller keeps them. NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
    net::awaitable<std::tuple<error_code, std::size_t>> write_some(const buffers& parts) override {
        buffers message;
        std::size_t left = message_bytes;
        for (const net::const_buffer& part : parts) {
            std::size_t size = std::min(part.size(), left);
            if (size > 0) message.emplace_back(part.data(), size);
            left -= size;
        }
        auto [failure, unused] = co_await ws_.async_write(message, no_throw);
        co_return std::tuple(failure, failure ? 0 : message_bytes - left);
    }
    net::awaitable<void> end_writing() override {
        websocket::close_reason reason(websocket::close_code::normal);
        co_await ws_.async_close(reason, no_throw);
    }

    std::string explain(const error_code& failure) const override {
        return ws_.next_layer().below().explain(failure);
    }
    std::optional<std::vector<std::string>> certified() const override {
        return ws_.next_layer().below().certified();
    }

private:
    // The answer is written without waiting: if these few bytes do not fit, the other side is not reading.
    net::awaitable<void> refuse(http::status status, std::string_view why, bool with_body) {
        std::string text = refusal(status, why, with_body);
        error_code ignored;
        byte_stream& below = ws_.next_layer().below();
        (void)below.write({net::buffer(text)}, ignored);
        co_await below.end_writing();
    }

    websocket::stream<beast_stream, false> ws_;
    std::string why_refused_; // empty unless the request had an Origin
    std::vector<std::byte> buffer_;
    std::size_t filled_ = 0; // how many bytes of buffer_ are filled
    std::size_t read_ = 0;   // how many of these were read
    error_code ended_;
};

} // namespace

net::awaitable<result<std::unique_ptr<byte_stream>>>
begin_web_socket(std::unique_ptr<byte_stream> below, std::string dialed) {
    if (!dialed.empty()) below = std::make_unique<status_checked_stream>(std::move(below));
    auto made = std::make_unique<web_socket>(std::move(below));
    error_code failure = co_await made->begin(dialed);
    if (failure) co_return fail(errc::unreachable, made->why_not_begun(failure, !dialed.empty()));
    co_return std::unique_ptr<byte_stream>(std::move(made));
}

} // namespace weft
