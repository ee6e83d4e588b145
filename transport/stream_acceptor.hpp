#pragma once
#include "transport/link.hpp"
#include "transport/link_slots.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_link.hpp"
#include "transport/stream_upgrade.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace weft {

// Listens at one address, and makes a link of each connection that it accepts. Where links begin with an
// upgrade, the link is made after that. A coroutine accepts until `close`, so the acceptor may outlive its
// owner.
class stream_acceptor : public std::enable_shared_from_this<stream_acceptor> {
public:
    using error_code = boost::system::error_code;
    using stream = boost::asio::generic::stream_protocol;
    using link_handler = std::function<void(std::unique_ptr<link>)>;

    stream_acceptor(boost::asio::io_context& context, std::shared_ptr<stream_links> shared,
                    stream_upgrade upgrade = nullptr);

    // Opens the listening socket. Connections that an earlier process left behind do not prevent that;
    // another listener at the same address does. With `early` the address may be one that this machine does
    // not have yet; events then say when it appears.
    [[nodiscard]] error_code open(const stream::endpoint& where, bool early = false);
    // After `open`, for a listener without a login. If it is on loopback, it refuses the links of other
    // users.
    [[nodiscard]] result<void> refuse_other_users(const std::string& where);
    // `url` is for accepted links whose other end has no address: those of Unix sockets.
    void start(std::string url, link_handler on_link);
    void close();
    [[nodiscard]] std::uint16_t port() const; // of a TCP socket

private:
    boost::asio::awaitable<void> accept(std::shared_ptr<stream_acceptor> self);
    boost::asio::awaitable<void> greet(std::shared_ptr<stream_acceptor> self,
                                       std::unique_ptr<byte_stream> raw, std::string peer,
                                       std::shared_ptr<void> slot, socket_user user);
    boost::asio::awaitable<void> await_address(std::shared_ptr<stream_acceptor> self);
    void hand_over(stream::socket socket);
    void give(std::unique_ptr<byte_stream> over, std::string peer, std::shared_ptr<void> slot,
              socket_user user);
    void refuse_silent(byte_stream& raw) const;

    boost::asio::basic_socket_acceptor<stream> socket_;
    boost::asio::steady_timer pause_;
    boost::asio::steady_timer address_timer_; // whether the address is here
    bool awaits_address_ = false;
    std::shared_ptr<stream_links> shared_;
    stream_upgrade upgrade_;              // null where frames begin at once
    std::unique_ptr<socket_users> users_; // null where it does not matter who connects
    std::string url_;
    link_handler on_link_;
    refusals refused_;
    link_slots slots_;
};

} // namespace weft
