#pragma once
#include "base/env.hpp"
#include "base/system/socket_users.hpp"
#include "base/system/sockets.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/socket_base.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

// How the sources of transport/ and node/ open sockets. Asio by itself does not make them close-on-exec, and
// takes any descriptor; base/descriptors.hpp says what is wanted.
namespace weft {

// With `co_await`: errors come back as values.
inline constexpr auto no_throw = boost::asio::as_tuple(boost::asio::use_awaitable);

// Whether a call on a non-blocking socket failed only because nothing has arrived, or nothing can be sent.
[[nodiscard]] inline bool would_block(const boost::system::error_code& failure) {
    return failure == boost::asio::error::would_block || failure == boost::asio::error::try_again;
}

[[nodiscard]] inline boost::system::error_code last_socket_failure() {
    return {last_socket_error(), boost::system::system_category()};
}

// The descriptor of a socket or an acceptor of Asio, as base/system/sockets.hpp takes it.
template <class Socket>
[[nodiscard]] int descriptor_of(Socket& open) {
    return static_cast<int>(open.native_handle());
}

// Ends both directions of a connection, and the waits for them. The socket stays open.
void break_off(boost::asio::generic::stream_protocol::socket& open);

// The endpoint of a TCP socket, from the form that all kinds of sockets share.
[[nodiscard]] boost::asio::ip::tcp::endpoint
tcp_endpoint(const boost::asio::generic::stream_protocol::endpoint& generic);

// Gives `closed`, a socket or an acceptor of Asio, a descriptor that was just opened.
template <class Socket>
[[nodiscard]] boost::system::error_code
hand_over(Socket& closed, const typename Socket::protocol_type& kind, int descriptor) {
    boost::system::error_code failure;
    if (descriptor < 0) return last_socket_failure();
    closed.assign(kind, static_cast<typename Socket::native_handle_type>(descriptor), failure);
    if (failure) close_socket(descriptor);
    return failure;
}

// Opens `closed`.
template <class Socket>
[[nodiscard]] boost::system::error_code open_socket(Socket& closed,
                                                    const typename Socket::protocol_type& kind) {
    return hand_over(closed, kind, new_stream_socket(kind.family()));
}

// Waits for a connection, and gives it to `closed`. The acceptor must outlive the wait.
template <class Acceptor>
[[nodiscard]] boost::asio::awaitable<boost::system::error_code>
// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): callers await it at once
accept_socket(Acceptor& from, boost::asio::generic::stream_protocol::socket& closed) {
    boost::system::error_code ignored;
    from.native_non_blocking(true, ignored); // the peer may be gone once we are woken
    for (;;) {
        auto [failure] = co_await from.async_wait(boost::asio::socket_base::wait_read, no_throw);
        if (failure) co_return failure;
        int family = from.local_endpoint(ignored).protocol().family();
        failure = hand_over(closed, {family, 0}, accepted_socket(descriptor_of(from)));
        // Windows reports a peer that has left before it was accepted as a reset.
        const bool has_left = failure == boost::asio::error::connection_reset ||
                              failure == boost::asio::error::connection_aborted;
        if (!would_block(failure) && !has_left) co_return failure;
    }
}

// Addresses to listen at that this machine does not have yet: after a power cut a node may start before its
// network is up.
//
// invalid_argument for an address that no machine ever has for itself, such as one of a group.
[[nodiscard]] result<void> check_listen_address(const boost::asio::ip::address& where);
// Whether this machine has the address now.
[[nodiscard]] bool is_here(const boost::asio::ip::address& where);
// The events for a missing address and for its arrival. `where` is an option or a URL. A missing address is
// looked for every `address_poll_interval`.
[[nodiscard]] log_event address_is_missing(const std::string& where);
[[nodiscard]] log_event address_is_here(const std::string& where);
inline constexpr std::chrono::seconds address_poll_interval{1};

// For a listener on loopback that has no login: the lookup of its clients' users. Fails if the system cannot
// tell them. `where` is an option or a URL.
[[nodiscard]] result<std::unique_ptr<socket_users>> users_of_clients(int listening,
                                                                     const std::string& where);
// The subject of a refusal, for a user that is not `own`.
[[nodiscard]] std::string stranger_text(socket_user user);

inline constexpr std::string_view too_many_files =
    "the process has nearly as many files open as it may, and keeps the rest for its data and its "
    "operator; raise the limit (ulimit -n, LimitNOFILE= of systemd), or find out who connects so "
    "often";

// Reports connections that a listener refuses. For each reason it reports the first one, and then at most
// once in refused_report_ms how many there were.
class refusals {
public:
    explicit refusals(std::function<void(const log_event&)> on_event)
        : on_event_(std::move(on_event)) {}
    // `from` says who was refused. A report names only the last one.
    void add(const std::string& where, std::string_view why, std::string_view from = {});

private:
    struct reason {
        std::uint64_t untold = 0;
        std::chrono::steady_clock::time_point next; // when to report again
    };
    std::function<void(const log_event&)> on_event_;
    std::map<std::string, reason, std::less<>> reasons_;
};

} // namespace weft
