#include "transport/sockets.hpp"

#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "transport/own_listener.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace weft {

int new_stream_socket(int family) {
    return open_descriptor([&] { return ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0); });
}

int accepted_socket(int listening) {
    return open_descriptor([&] { return ::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC); });
}

void close_socket(int descriptor) { ::close(descriptor); }

std::uint64_t unsent_bytes(int descriptor) {
    int count = 0;
    bool known = ::ioctl(descriptor, TIOCOUTQ, &count) == 0 && count > 0;
    return known ? static_cast<std::uint64_t>(count) : 0;
}

void await_socket(int descriptor, bool to_write) {
    pollfd one{descriptor, static_cast<short>(to_write ? POLLOUT : POLLIN), 0};
    while (::poll(&one, 1, -1) < 0 && errno == EINTR) continue;
}

bool is_closed_by_peer(int descriptor) {
    pollfd asked{descriptor, POLLRDHUP, 0};
    return ::poll(&asked, 1, 0) > 0;
}

std::uint32_t ms_since_arrival(int descriptor) {
    tcp_info info{};
    socklen_t size = sizeof info;
    return ::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) == 0
               ? info.tcpi_last_data_recv
               : 0;
}

std::optional<char> next_byte(int descriptor) {
    char next = 0;
    if (::recv(descriptor, &next, 1, MSG_PEEK | MSG_DONTWAIT) <= 0) return std::nullopt;
    return next;
}

boost::asio::ip::tcp::endpoint
tcp_endpoint(const boost::asio::generic::stream_protocol::endpoint& generic) {
    boost::asio::ip::tcp::endpoint out;
    out.resize(generic.size());
    std::memcpy(out.data(), generic.data(), generic.size());
    return out;
}

bool listens_itself(std::uint16_t port, const std::string& path) {
    constexpr long descriptors_max = 65'536; // more are not looked at
    long end = std::min(::sysconf(_SC_OPEN_MAX), descriptors_max);
    for (int one = 0; one < end; ++one) {
        int listens = 0;
        socklen_t size = sizeof listens;
        if (::getsockopt(one, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0)
            continue;
        sockaddr_storage where{};
        socklen_t room = sizeof where;
        if (::getsockname(one, reinterpret_cast<sockaddr*>(&where), &room) != 0) continue;
        if (where.ss_family == AF_UNIX) {
            sockaddr_un at{};
            std::memcpy(&at, &where, sizeof at);
            if (port == 0 && path == at.sun_path) return true;
        } else if (port != 0) {
            sockaddr_in at{}; // the port of an IPv6 address is at the same place
            std::memcpy(&at, &where, sizeof at);
            if (ntohs(at.sin_port) == port) return true;
        }
    }
    return false;
}

std::string remedy_of_unheard(int why, std::uint16_t port, const std::string& path) {
    constexpr std::uint16_t free_ports_begin = 1024;
    if (why == EADDRINUSE) {
        return listens_itself(port, path)
                   ? "; this process listens there itself: give each address a port or path of "
                     "its own"
                   : "; another process listens there: stop it, or take another " +
                         std::string(port == 0 ? "path" : "port");
    }
    if (why != EACCES) return {};
    if (port == 0) return "; this user may not write in the folder of that socket";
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
    int descriptor = new_stream_socket(any_port.protocol().family());
    if (descriptor < 0) return false;
    bool bound = ::bind(descriptor, any_port.data(), static_cast<socklen_t>(any_port.size())) == 0;
    close_socket(descriptor);
    return bound;
}

bool allow_missing_address(int descriptor, int family) {
    int yes = 1;
    return family == AF_INET6
               ? ::setsockopt(descriptor, IPPROTO_IPV6, IPV6_FREEBIND, &yes, sizeof yes) == 0
               : ::setsockopt(descriptor, IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes) == 0;
}

log_event address_is_missing(const std::string& where) {
    return {severity::warning, "listen.address_missing",
            where + ": this machine does not have that address now. The node runs, and is reached "
                    "there as soon as the machine has it; if it never will, give another one"};
}

log_event address_is_here(const std::string& where) {
    return {severity::info, "listen.address_here", where + ": this machine has the address now"};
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
