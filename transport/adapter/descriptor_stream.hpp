#pragma once
#include "transport/adapter/adopted_stream.hpp"
#include "transport/streams.hpp"

#include <boost/asio/io_context.hpp>

namespace weft {

// An own_stream of descriptors. Asio waits for any descriptor as it does for a socket.
class descriptor_stream final : public adopted_stream {
public:
    [[nodiscard]] static result<std::unique_ptr<byte_stream>>
    of_descriptors(boost::asio::io_context& context, own_stream from);
    explicit descriptor_stream(boost::asio::io_context& context)
        : reader_(context), writer_(context) {}
    ~descriptor_stream() override;
    descriptor_stream(const descriptor_stream&) = delete;
    descriptor_stream& operator=(const descriptor_stream&) = delete;

    socket_type& socket() override { return reader_; }
    std::size_t read(boost::asio::mutable_buffer into, error_code& failure) override;
    std::size_t write(const buffers& parts, error_code& failure) override;
    boost::asio::awaitable<std::tuple<error_code>> readable() override;
    boost::asio::awaitable<std::tuple<error_code>> writable() override;
    boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) override;
    boost::asio::awaitable<void> end_writing() override;
    void close() override;

private:
    [[nodiscard]] socket_type& out() { return has_two_ ? writer_ : reader_; }

    socket_type reader_;
    socket_type writer_;
    bool has_two_ = false;
    bool writes_to_socket_ = false;
};

} // namespace weft
