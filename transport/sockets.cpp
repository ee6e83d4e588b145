#include "transport/sockets.hpp"

#include "base/limits.hpp"
#include "base/system/machine.hpp"
#include "transport/own_listener.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <cstring>

namespace weft {

void break_off(boost::asio::generic::stream_protocol::socket& open) {
    boost::system::error_code ignored;
    open.shutdown(boost::asio::socket_base::shutdown_both, ignored);
    if (is_windows) open.cancel(ignored); // there a shutdown wakes nobody
}

boost::asio::ip::tcp::endpoint
tcp_endpoint(const boost::asio::generic::stream_protocol::endpoint& generic) {
    boost::asio::ip::tcp::endpoint out;
    out.resize(generic.size());
    std::memcpy(out.data(), generic.data(), generic.size());
    return out;
}

std::string remedy_of_unheard(int why, std::uint16_t port, const std::string& path) {
    constexpr std::uint16_t free_ports_begin = 1024;
    if (why == boost::asio::error::address_in_use) {
        return listens_itself(port, path)
                   ? "; this process listens there itself: give each address a port or path of "
                     "its own"
                   : "; another process listens there: stop it, or take another " +
                         std::string(port == 0 ? "path" : "port");
    }
    if (is_windows && boost::system::error_code(why, boost::system::system_category()) ==
                          boost::system::errc::address_not_available)
        return "; give an address that this machine has now, or 0.0.0.0 for all of them";
    if (why != boost::asio::error::access_denied) return {};
    if (port == 0) return "; this user may not write in the folder of that socket";
    if (is_windows)
        return "; another process or the system has reserved that port: take another one";
    return port < free_ports_begin ? "; ports below 1024 need privileges: take a higher one" : "";
}

result<void> check_listen_address(const boost::asio::ip::address& where) {
    // 0.0.0.0/8 but for 0.0.0.0 itself, and all from 240.0.0.0 on, are never the address of a machine.
    unsigned first = where.is_v4() ? where.to_v4().to_bytes()[0] : 1;
    bool reserved = !where.is_unspecified() && (first == 0 || first >= 240);
    if (!where.is_multicast() && !reserved) return {};
    return fail(errc::invalid_argument,
                where.to_string() + " is never the address of one machine; give one that this "
                                    "machine has, or 0.0.0.0 for all of them");
}

bool is_here(const boost::asio::ip::address& where) {
    boost::asio::ip::tcp::endpoint any_port(where, 0);
    return can_bind(any_port.protocol().family(),
                    {reinterpret_cast<const std::byte*>(any_port.data()), any_port.size()});
}

log_event address_is_missing(const std::string& where) {
    return {severity::warning, "listen.address_missing",
            where + ": this machine does not have that address now. The node runs, and is reached "
                    "there as soon as the machine has it; if it never will, give another one"};
}

log_event address_is_here(const std::string& where) {
    return {severity::info, "listen.address_here", where + ": this machine has the address now"};
}

result<std::unique_ptr<socket_users>> users_of_clients(int listening, const std::string& where) {
    auto users = socket_users::open();
    if (users->of_listener(listening) == socket_user::own) return users;
    return fail(errc::io_failed,
                where +
                    ": this system does not tell which user a connection over loopback belongs "
                    "to, so other users cannot be kept out. On Linux, allow the process sockets of "
                    "AF_NETLINK. If all users of this machine may do everything, give "
                    "--trust-local-users (replica_options::trust_local_users)");
}

std::string stranger_text(socket_user user) {
    return user == socket_user::other
               ? "another user"
               : "a client whose user is unknown, as when it has closed before the answer,";
}

void refusals::add(const std::string& where, std::string_view why, std::string_view from) {
    auto now = std::chrono::steady_clock::now();
    constexpr std::size_t reasons_max = 100; // some have names in them that strangers chose
    if (reasons_.size() > reasons_max)
        std::erase_if(reasons_, [&](const auto& one) { return one.second.next < now; });
    if (reasons_.size() > reasons_max) return;
    reason& its = reasons_[std::string(why)];
    ++its.untold;
    if (now < its.next || !on_event_) return;
    its.next = now + std::chrono::milliseconds(limits::refused_report_ms);
    std::uint64_t count = std::exchange(its.untold, 0);
    on_event_({severity::warning, "connections.refused",
               where + ": " +
                   (count == 1 ? "a connection is" : std::to_string(count) + " connections were") +
                   " refused: " + std::string(from) + std::string(why)});
}

} // namespace weft
