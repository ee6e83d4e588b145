#include "transport/stream_acceptor.hpp"

#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "transport/handshake_watch.hpp"
#include "transport/message.hpp"
#include "transport/registry.hpp"
#include "transport/stream_url.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <array>
#include <chrono>
#include <utility>

namespace weft {
namespace {

namespace net = boost::asio;
using milliseconds = std::chrono::milliseconds;
using stream = net::generic::stream_protocol;
using boost::system::error_code;

constexpr milliseconds accept_retry{100};
// A dialer that has waited so long gives up before a handshake can end.
constexpr std::uint32_t dial_waited_ms_max = limits::handshake_ms_max * 3 / 4;

std::string peer_of(const stream::socket& socket, std::string_view scheme) {
    error_code gone;
    auto generic = socket.remote_endpoint(gone);
    if (gone) return std::string(scheme) + "://(already gone)";
    net::ip::tcp::endpoint remote = tcp_endpoint(generic);
    net::ip::address from = remote.address();
    // A socket at [::] shows IPv4 addresses inside IPv6 ones.
    if (from.is_v6() && from.to_v6().is_v4_mapped())
        from = net::ip::make_address_v4(net::ip::v4_mapped, from.to_v6());
    return url_of(scheme, from.to_string(), remote.port());
}

// Ends the wait for a connection's bytes after some time, unless this object is destroyed before.
class deadline {
public:
    deadline(stream::socket& of, milliseconds most) : timer_(of.get_executor(), most) {
        timer_.async_wait([socket = &of, weak = std::weak_ptr(alive_)](error_code cancelled) {
            error_code ignored;
            if (!cancelled && !weak.expired()) socket->cancel(ignored);
        });
    }

private:
    std::shared_ptr<char> alive_ = std::make_shared<char>();
    net::steady_timer timer_;
};

} // namespace

stream_acceptor::stream_acceptor(net::io_context& context, std::shared_ptr<stream_links> shared,
                                 stream_upgrade upgrade)
    : socket_(context), pause_(context), address_timer_(context), shared_(std::move(shared)),
      upgrade_(std::move(upgrade)), refused_([events = shared_->events](const log_event& what) {
          if (events != nullptr) events->on(what);
      }) {}

stream_acceptor::error_code stream_acceptor::open(const stream::endpoint& where, bool early) {
    awaits_address_ = early;
    error_code failure = open_socket(socket_, where.protocol());
    if (!failure && early &&
        !allow_missing_address(descriptor_of(socket_), where.protocol().family()))
        failure = last_socket_failure();
    if (!failure && !allow_rebinding(descriptor_of(socket_))) failure = last_socket_failure();
    if (!failure) socket_.bind(where, failure);
    if (!failure) socket_.listen(net::socket_base::max_listen_connections, failure);
    error_code ignored;
    if (failure) socket_.close(ignored);
    return failure;
}

result<void> stream_acceptor::refuse_other_users(const std::string& where) {
    error_code ignored;
    if (!tcp_endpoint(socket_.local_endpoint(ignored)).address().is_loopback()) return {};
    auto users = users_of_clients(descriptor_of(socket_), where);
    if (!users) return fail(users.error());
    users_ = std::move(*users);
    return {};
}

void stream_acceptor::start(std::string url, link_handler on_link) {
    url_ = std::move(url);
    on_link_ = std::move(on_link);
    net::co_spawn(socket_.get_executor(), accept(shared_from_this()), rethrow);
    if (awaits_address_)
        net::co_spawn(socket_.get_executor(), await_address(shared_from_this()), rethrow);
}

// The socket is open already: this is only logged.
net::awaitable<void>
stream_acceptor::await_address([[maybe_unused]] std::shared_ptr<stream_acceptor> self) {
    error_code ignored;
    auto where = tcp_endpoint(socket_.local_endpoint(ignored)).address();
    if (shared_->events != nullptr) shared_->events->on(address_is_missing(url_));
    do {
        address_timer_.expires_after(address_poll_interval);
        co_await address_timer_.async_wait(no_throw);
        if (!socket_.is_open()) co_return;
    } while (!is_here(where));
    if (shared_->events != nullptr) shared_->events->on(address_is_here(url_));
}

void stream_acceptor::close() {
    error_code ignored;
    socket_.close(ignored);
    pause_.cancel();
    address_timer_.cancel();
    on_link_ = nullptr;
}

std::uint16_t stream_acceptor::port() const {
    error_code ignored;
    return tcp_endpoint(socket_.local_endpoint(ignored)).port();
}

net::awaitable<void>
stream_acceptor::accept([[maybe_unused]] std::shared_ptr<stream_acceptor> self) {
    while (socket_.is_open()) {
        stream::socket socket(socket_.get_executor());
        error_code failure = co_await accept_socket(socket_, socket);
        if (!socket_.is_open()) co_return;
        if (failure == net::error::no_descriptors) refused_.add(url_, too_many_files);
        if (failure) { // no descriptors or memory, or the peer left: all of these may pass
            pause_.expires_after(accept_retry);
            co_await pause_.async_wait(no_throw);
        } else if (slots_.full(shared_->arriving->links_max())) {
            // It closes at once: the peer sees link_lost and comes back later.
            refused_.add(url_, "there are " + std::to_string(shared_->arriving->links_max()) +
                                   " connections already; find out who connects so often");
        } else if (!leaves_free(descriptor_of(socket),
                                limits::files_for_disk + limits::files_for_owner)) {
            refused_.add(url_, too_many_files);
        } else {
            hand_over(std::move(socket));
        }
    }
}

void stream_acceptor::hand_over(stream::socket socket) {
    std::string peer = url_.starts_with("unix:") ? url_ : peer_of(socket, url_scheme(url_));
    const socket_user user = users_ ? users_->of_peer(descriptor_of(socket)) : socket_user::own;
    // A dialer that gave up, or a check whether the port is open.
    if (user == socket_user::unknown && is_closed_by_peer(descriptor_of(socket))) return;
    auto raw = std::make_unique<plain_stream>(std::move(socket));
    if (upgrade_) {
        net::co_spawn(
            socket_.get_executor(),
            greet(shared_from_this(), std::move(raw), std::move(peer), slots_.take(), user),
            rethrow);
    } else if (const int descriptor = descriptor_of(raw->socket());
               ms_since_arrival(descriptor) < dial_waited_ms_max ||
               !is_closed_by_peer(descriptor)) {
        give(std::move(raw), std::move(peer), slots_.take(), user);
    }
}

void stream_acceptor::give(std::unique_ptr<byte_stream> over, std::string peer,
                           std::shared_ptr<void> slot, socket_user user) {
    auto handler = on_link_; // it may destroy the listener
    if (!handler) return;
    auto made = make_stream_link(std::move(over), std::move(peer), shared_, std::move(slot));
    if (user == socket_user::own) return handler(std::move(made));
    const std::string why =
        stranger_text(user) + " may not link at " + url_ +
        ", which has no login: listen at tls: with --secret FILE ('weft secret new FILE' makes "
        "one), or give the member that listens --trust-local-users";
    refused_.add(url_, why);
    made->close_with(encode_message(notice_message{errc::forbidden, why, true}));
}

// Tells a peer that says nothing which protocol is spoken here, with an alert of TLS (RFC 8446, 6). The peer
// may speak plain frames, and wait for ours.
void stream_acceptor::refuse_silent(byte_stream& raw) const {
    if (url_scheme(url_).ends_with("ws")) return;
    static constexpr std::array<unsigned char, 7> version_alert = {21, 3, 3, 0, 2, 2, 70};
    error_code ignored;
    (void)raw.write({net::buffer(version_alert)}, ignored);
}

// Upgrades an accepted connection. One that says nothing costs only its socket. Only a few connections agree
// on keys at a time, because that takes work.
net::awaitable<void> stream_acceptor::greet([[maybe_unused]] std::shared_ptr<stream_acceptor> self,
                                            std::unique_ptr<byte_stream> raw, std::string peer,
                                            std::shared_ptr<void> slot, socket_user user) {
    std::string from = "from " + std::string(url_rest(peer)) + ": ";
    {
        deadline patience(raw->socket(), milliseconds(limits::first_byte_ms_max));
        co_await raw->readable();
    }
    if (!next_byte(descriptor_of(raw->socket()))) {
        refuse_silent(*raw);
        refused_.add(url_, "it sent nothing; it may be a member that dials tcp: by mistake", from);
        co_return;
    }
    if (auto turn = shared_->handshakes.enter(socket_.get_executor()))
        co_await turn->async_wait(no_throw);
    // Handshakes for dials that were given up would make the next dials wait too long, too.
    result<std::unique_ptr<byte_stream>> made;
    if (is_closed_by_peer(descriptor_of(raw->socket()))) {
        made = fail(errc::link_lost, "it closed the connection before the handshake");
    } else if (ms_since_arrival(descriptor_of(raw->socket())) >= dial_waited_ms_max) {
        made = fail(errc::timed_out,
                    "it waited too long for its handshake, because this member is busy");
    } else {
        auto end = [](byte_stream& slow, const std::string& /*why*/) { break_off(slow.socket()); };
        handshake_watch watch(std::move(raw), milliseconds(limits::handshake_ms_max), end);
        std::unique_ptr<byte_stream> watched = watch.stream();
        made = co_await upgrade_(std::move(watched), std::string());
    }
    shared_->handshakes.leave();
    if (made) {
        give(std::move(*made), std::move(peer), std::move(slot), user);
    } else {
        refused_.add(url_, made.error().detail, from);
    }
}

} // namespace weft
