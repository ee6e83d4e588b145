#pragma once
#include "transport/sockets.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/generic/stream_protocol.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// The bytes of a connection, both ways: as they are on its socket, or what TLS or a WebSocket makes of them.
// The thread of the socket's loop only.
class byte_stream {
public:
    using error_code = boost::system::error_code;
    using socket_type = boost::asio::generic::stream_protocol::socket;
    using buffers = std::vector<boost::asio::const_buffer>;

    virtual ~byte_stream() = default;
    // It is not open if the stream is in memory.
    [[nodiscard]] virtual socket_type& socket() = 0;

    // These two never wait. They fail with would_block if no byte is here, or if none can leave. After such a
    // write the next one must begin with the same bytes.
    [[nodiscard]] virtual std::size_t read(boost::asio::mutable_buffer into,
                                           error_code& failure) = 0;
    [[nodiscard]] virtual std::size_t write(const buffers& parts, error_code& failure) = 0;

    // Waits until `read` gives bytes or the end of the stream.
    [[nodiscard]] virtual boost::asio::awaitable<std::tuple<error_code>> readable() = 0;
    // Waits until `write` takes bytes, or fails.
    [[nodiscard]] virtual boost::asio::awaitable<std::tuple<error_code>> writable() {
        return socket().async_wait(socket_type::wait_write, no_throw);
    }
    // Waits until some bytes of `parts` are written.
    [[nodiscard]] virtual boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) = 0;
    // Tells the other side that nothing more comes.
    [[nodiscard]] virtual boost::asio::awaitable<void> end_writing() = 0;

    // Ends both directions, and all waits.
    virtual void close() {
        error_code ignored;
        socket().close(ignored);
    }

    // What a failure of this stream means, for people.
    [[nodiscard]] virtual std::string explain(const error_code& failure) const {
        return failure.message();
    }
    // Why the other side has closed the stream, if the stream knows more than that it has.
    [[nodiscard]] virtual std::optional<error> why_ended() const { return {}; }
    // The names in the certificate of the other side; nothing if members do not know each other by
    // certificates.
    [[nodiscard]] virtual std::optional<std::vector<std::string>> certified() const { return {}; }
};

// A socket as it is.
class plain_stream : public byte_stream {
public:
    explicit plain_stream(socket_type socket) : socket_(std::move(socket)) {
        error_code ignored; // if the socket is broken, the first read reports it
        socket_.non_blocking(true, ignored);
    }
    socket_type& socket() override { return socket_; }
    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override {
        return socket_.read_some(into, failure);
    }
    std::size_t write(const buffers& parts, error_code& failure) override {
        return socket_.write_some(parts, failure);
    }
    boost::asio::awaitable<std::tuple<error_code>> readable() override {
        return socket_.async_wait(socket_type::wait_read, no_throw);
    }
    boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) override {
        return socket_.async_write_some(parts, no_throw);
    }
    boost::asio::awaitable<void> end_writing() override {
        error_code ignored;
        socket_.shutdown(socket_type::shutdown_send, ignored);
        co_return;
    }

private:
    socket_type socket_;
};

} // namespace weft
