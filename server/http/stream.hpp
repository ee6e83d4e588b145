#pragma once
#include "transport/beast_stream.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <memory>
#include <utility>

namespace weft {

// A client's connection, which closes itself when an operation is not done in time.
class http_stream : public beast_stream {
public:
    http_stream(std::unique_ptr<byte_stream> over, boost::asio::io_context& context)
        : beast_stream(std::move(over)), clock_(context) {}

    // Each call replaces the one before.
    void expires_after(std::chrono::milliseconds most) {
        clock_.expires_after(most);
        clock_.async_wait([this, weak = std::weak_ptr(alive_)](const error_code& cancelled) {
            error_code ignored;
            if (cancelled || weak.expired()) return;
            // It may have been set again just before this ran.
            if (clock_.expiry() > std::chrono::steady_clock::now()) return;
            below().socket().close(ignored);
        });
    }
    void expires_never() { clock_.expires_at(std::chrono::steady_clock::time_point::max()); }

private:
    std::shared_ptr<char> alive_ = std::make_shared<char>();
    boost::asio::steady_timer clock_;
};

} // namespace weft
