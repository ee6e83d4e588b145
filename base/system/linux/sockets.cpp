#include "base/system/sockets.hpp"

#include "base/descriptors.hpp"
#include "base/system/linux/calls.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <system_error>
#include <unistd.h>

namespace weft {

int last_socket_error() { return errno; }

std::string system_error_text(int code) { return std::generic_category().message(code); }

bool is_bad_descriptor(int code) { return code == EBADF; }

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

std::optional<std::uint64_t> acknowledged_bytes(int /*descriptor*/) { return std::nullopt; }

void await_socket(int descriptor, bool to_write) {
    pollfd one{descriptor, static_cast<short>(to_write ? POLLOUT : POLLIN), 0};
    while (::poll(&one, 1, -1) < 0 && errno == EINTR) continue;
}

bool is_readable(int descriptor, int wait_ms) {
    pollfd asked{descriptor, POLLIN, 0};
    return ::poll(&asked, 1, wait_ms) == 1;
}

void end_connection(int descriptor) { ::shutdown(descriptor, SHUT_RDWR); }

void limit_send_time(int descriptor, std::chrono::seconds most) {
    const timeval time{most.count(), 0};
    (void)::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time);
}

bool has_peer_left(int descriptor) {
    pollfd asked{descriptor, 0, 0};
    ::poll(&asked, 1, 0);
    return (asked.revents & (POLLHUP | POLLERR)) != 0;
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

bool allow_rebinding(int descriptor) {
    int yes = 1;
    return ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0;
}

bool allow_missing_address(int descriptor, int family) {
    int yes = 1;
    return family == AF_INET6
               ? ::setsockopt(descriptor, IPPROTO_IPV6, IPV6_FREEBIND, &yes, sizeof yes) == 0
               : ::setsockopt(descriptor, IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes) == 0;
}

bool can_bind(int family, byte_view address) {
    int descriptor = new_stream_socket(family);
    if (descriptor < 0) return false;
    bool bound = ::bind(descriptor, reinterpret_cast<const sockaddr*>(address.data()),
                        static_cast<socklen_t>(address.size())) == 0;
    close_socket(descriptor);
    return bound;
}

bool listens_itself(std::uint16_t port, const std::string& path) {
    constexpr long searched_max = 65'536; // more are not looked at
    long end = std::min(::sysconf(_SC_OPEN_MAX), searched_max);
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

// The file takes its rights from the socket, so there is no moment when it is open to others.
bool bind_for_owner(int descriptor, const std::string& path) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path.copy(at.sun_path, sizeof at.sun_path - 1);
    if (::fchmod(descriptor, S_IRUSR | S_IWUSR) != 0 ||
        ::bind(descriptor, reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0)
        return false;
    give_to_owner_of(path.substr(0, path.rfind('/') + 1), path);
    return true;
}

bool send_local_datagram(const std::string& path, std::string_view content) {
    sockaddr_un to{};
    to.sun_family = AF_UNIX;
    if (path.empty() || path.size() >= sizeof to.sun_path) return false;
    std::memcpy(to.sun_path, path.data(), path.size());
    if (path[0] == '@') to.sun_path[0] = '\0'; // the abstract namespace
    int out = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (out < 0) return false;
    auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    const ssize_t sent = ::sendto(out, content.data(), content.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
                                  reinterpret_cast<const sockaddr*>(&to), size);
    ::close(out);
    return sent >= 0;
}

trusted_authorities system_authorities() {
    trusted_authorities out;
    out.bundles = {
        "/etc/ssl/certs/ca-certificates.crt", // Debian, Ubuntu, Alpine, Arch
        "/etc/pki/tls/certs/ca-bundle.crt",   // Fedora, RHEL
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ssl/ca-bundle.pem", // openSUSE
        "/etc/ssl/cert.pem",
    };
    return out;
}

} // namespace weft
