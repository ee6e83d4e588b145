#pragma once
#include "transport/adapter/adopted_stream.hpp"

#include <boost/asio/steady_timer.hpp>

namespace weft {

// weft's end of a stream_port, on the loop. The bytes are in memory, and timers stand in for the waits of a
// socket.
class port_stream final : public adopted_stream {
public:
    [[nodiscard]] static bool is_port(const own_stream& stream) { return stream.port_ != nullptr; }
    port_stream(boost::asio::io_context& context, own_stream from);
    ~port_stream() override;
    port_stream(const port_stream&) = delete;
    port_stream& operator=(const port_stream&) = delete;

    socket_type& socket() override { return no_socket_; }
    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override;
    std::size_t write(const buffers& parts, error_code& failure) override;
    boost::asio::awaitable<std::tuple<error_code>> readable() override;
    boost::asio::awaitable<std::tuple<error_code>> writable() override;
    boost::asio::awaitable<void> end_writing() override;
    void close() override;
    std::optional<error> why_ended() const override;

    // The application has fed, taken or closed.
    void wake();

private:
    boost::asio::awaitable<std::tuple<error_code>> wait(bool to_write);
    void notify_soon();

    std::shared_ptr<port_end> end_;
    std::shared_ptr<stream_port::state> shared_;
    socket_type no_socket_;
    boost::asio::steady_timer read_wait_;
    boost::asio::steady_timer write_wait_;
};

} // namespace weft
