#include "base/system/sockets.hpp"

#include "base/system/machine.hpp"
#include "base/system/windows/calls.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>
#include <wincrypt.h>
#include <winsock2.h>
#include <ws2tcpip.h>
// These need Winsock before them.
#include <iphlpapi.h>
#include <mstcpip.h>

namespace weft {
namespace {

SOCKET socket_of(int descriptor) { return static_cast<SOCKET>(descriptor); }

int size_as_int(std::size_t size) { return static_cast<int>(std::min<std::size_t>(size, INT_MAX)); }

int open_winsock(int family, WSAPROTOCOL_INFOW* copied = nullptr) {
    [[maybe_unused]] static const int started = [] { // if this fails, so does the next call
        WSADATA unused;
        return ::WSAStartup(MAKEWORD(2, 2), &unused);
    }();
    return static_cast<int>(
        ::WSASocketW(family, copied != nullptr ? FROM_PROTOCOL_INFO : SOCK_STREAM, 0, copied, 0,
                     WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT));
}

bool set_option(int descriptor, int level, int name, int content) {
    return ::setsockopt(socket_of(descriptor), level, name, reinterpret_cast<const char*>(&content),
                        sizeof content) == 0;
}

int poll_one(int descriptor, short events, int wait_ms) {
    WSAPOLLFD one{socket_of(descriptor), events, 0};
    return ::WSAPoll(&one, 1, wait_ms) > 0 ? one.revents : 0;
}

// The address that getsockname or getpeername gives.
template <class Call>
sockaddr_in address_by(Call call, int descriptor) {
    sockaddr_in out{};
    int size = sizeof out;
    call(socket_of(descriptor), reinterpret_cast<sockaddr*>(&out), &size);
    return out;
}

bool connect_pair(int listening, std::array<int, 2>& ends) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const auto* generic = reinterpret_cast<const sockaddr*>(&at);
    if (!allow_rebinding(listening) || ::bind(socket_of(listening), generic, sizeof at) != 0 ||
        ::listen(socket_of(listening), SOMAXCONN) != 0)
        return false;
    at = address_by(::getsockname, listening);
    ends[1] = new_stream_socket(AF_INET);
    if (ends[1] < 0 || ::connect(socket_of(ends[1]), generic, sizeof at) != 0) return false;
    const sockaddr_in ours = address_by(::getsockname, ends[1]);
    for (;; close_socket(ends[0])) { // another process may have connected first
        ends[0] = accepted_socket(listening);
        if (ends[0] < 0) return false;
        const sockaddr_in peer = address_by(::getpeername, ends[0]);
        if (peer.sin_port == ours.sin_port && peer.sin_addr.s_addr == ours.sin_addr.s_addr)
            return true;
    }
}

template <class Table>
bool has_own_listener(ULONG family, std::uint16_t port) {
    std::vector<DWORD> room(1 << 16);
    auto size = static_cast<DWORD>(room.size() * sizeof(DWORD));
    if (::GetExtendedTcpTable(room.data(), &size, FALSE, family, TCP_TABLE_OWNER_PID_LISTENER, 0) !=
        NO_ERROR)
        return false;
    const auto* all = reinterpret_cast<const Table*>(room.data());
    return std::ranges::any_of(std::span(&all->table[0], all->dwNumEntries), [&](const auto& one) {
        return one.dwOwningPid == ::GetCurrentProcessId() &&
               ntohs(static_cast<u_short>(one.dwLocalPort)) == port;
    });
}

// A root may be trusted only for other uses, such as signing code. No list of uses means all of them.
bool vouches_for_servers(const CERT_CONTEXT* root) {
    DWORD size = 0;
    if (::CertGetEnhancedKeyUsage(root, 0, nullptr, &size) == 0) return false;
    std::vector<CERT_ENHKEY_USAGE> room(size / sizeof(CERT_ENHKEY_USAGE) + 1);
    if (::CertGetEnhancedKeyUsage(root, 0, room.data(), &size) == 0) return false;
    if (room[0].cUsageIdentifier == 0)
        return ::GetLastError() == static_cast<DWORD>(CRYPT_E_NOT_FOUND);
    return std::ranges::any_of(
        std::span(room[0].rgpszUsageIdentifier, room[0].cUsageIdentifier),
        [](std::string_view use) { return use == szOID_PKIX_KP_SERVER_AUTH; });
}

// Nothing before Windows 10 1703.
std::optional<TCP_INFO_v0> tcp_info_of(int descriptor) {
    DWORD version = 0;
    DWORD size = 0;
    TCP_INFO_v0 out{};
    if (::WSAIoctl(socket_of(descriptor), SIO_TCP_INFO, &version, sizeof version, &out, sizeof out,
                   &size, nullptr, nullptr) != 0)
        return std::nullopt;
    return out;
}

error no_multicast() {
    return needs_linux("lan:", "name a member's address, as in tls://HOST:PORT");
}

} // namespace

int last_socket_error() { return ::WSAGetLastError(); }

bool is_bad_descriptor(int code) { return code == WSAENOTSOCK || code == WSAEBADF; }

int new_stream_socket(int family) {
    const int out = open_winsock(family);
    if (out >= 0 && family == AF_INET6)
        set_option(out, IPPROTO_IPV6, IPV6_V6ONLY, 0); // as on Linux
    return out;
}

int accepted_socket(int listening) {
    const SOCKET out = ::accept(socket_of(listening), nullptr, nullptr);
    if (out == INVALID_SOCKET) return -1;
    u_long never_blocks = 0; // it has inherited the listener's mode
    ::ioctlsocket(out, static_cast<long>(FIONBIO), &never_blocks);
    return take_over_descriptor(static_cast<int>(out));
}

void close_socket(int descriptor) { ::closesocket(socket_of(descriptor)); }

// A shutdown by another thread does not end the wait, but the caller's next try sees it.
void await_socket(int descriptor, bool to_write) {
    poll_one(descriptor, to_write ? POLLWRNORM : POLLRDNORM, 250);
}

bool is_readable(int descriptor, int wait_ms) {
    return poll_one(descriptor, POLLRDNORM, wait_ms) != 0;
}

void end_connection(int descriptor) { ::shutdown(socket_of(descriptor), SD_BOTH); }

void limit_send_time(int descriptor, std::chrono::seconds most) {
    set_option(descriptor, SOL_SOCKET, SO_SNDTIMEO,
               static_cast<int>(std::chrono::milliseconds(most).count()));
}

bool has_peer_left(int descriptor) { return (poll_one(descriptor, POLLRDNORM, 0) & POLLERR) != 0; }

std::optional<char> next_byte(int descriptor) {
    char next = 0;
    if (poll_one(descriptor, POLLRDNORM, 0) == 0 ||
        ::recv(socket_of(descriptor), &next, 1, MSG_PEEK) <= 0)
        return std::nullopt;
    return next;
}

bool is_closed_by_peer(int descriptor) {
    return (poll_one(descriptor, POLLRDNORM, 0) & (POLLHUP | POLLERR)) != 0;
}

// Winsock tells only the connection's age. That is the same for a dial that waits for its first answer.
std::uint32_t ms_since_arrival(int descriptor) {
    const auto info = tcp_info_of(descriptor);
    return info ? static_cast<std::uint32_t>(std::min<ULONG64>(info->ConnectionTimeMs, UINT32_MAX))
                : 0;
}

std::uint64_t unsent_bytes(int /*descriptor*/) { return 0; }

std::optional<std::uint64_t> acknowledged_bytes(int descriptor) {
    const auto info = tcp_info_of(descriptor);
    if (!info) return std::nullopt;
    return info->BytesOut - std::min<ULONG64>(info->BytesInFlight, info->BytesOut);
}

// SO_REUSEADDR would let a second process take the port.
bool allow_rebinding(int descriptor) {
    return set_option(descriptor, SOL_SOCKET, SO_EXCLUSIVEADDRUSE, 1);
}

bool allow_missing_address(int /*descriptor*/, int /*family*/) {
    ::WSASetLastError(WSAEADDRNOTAVAIL);
    return false;
}

bool can_bind(int family, byte_view address) {
    const int descriptor = new_stream_socket(family);
    if (descriptor < 0) return false;
    const bool bound =
        ::bind(socket_of(descriptor), reinterpret_cast<const sockaddr*>(address.data()),
               size_as_int(address.size())) == 0;
    close_socket(descriptor);
    return bound;
}

bool listens_itself(std::uint16_t port, const std::string& /*path*/) {
    return has_own_listener<MIB_TCPTABLE_OWNER_PID>(AF_INET, port) ||
           has_own_listener<MIB_TCP6TABLE_OWNER_PID>(AF_INET6, port);
}

bool bind_for_owner(int /*descriptor*/, const std::string& /*path*/) {
    ::WSASetLastError(WSAEAFNOSUPPORT);
    return false;
}

bool send_local_datagram(const std::string& /*path*/, std::string_view /*content*/) {
    ::WSASetLastError(WSAEAFNOSUPPORT);
    return false;
}

bool open_socket_pair(std::array<int, 2>& ends) {
    ends = {-1, -1};
    const int listening = new_stream_socket(AF_INET);
    const bool is_open = listening >= 0 && connect_pair(listening, ends);
    const int code = last_socket_error();
    close_socket(listening);
    for (int& end : ends) {
        if (is_open) {
            set_option(end, IPPROTO_TCP, TCP_NODELAY, 1);
        } else {
            close_socket(std::exchange(end, -1));
        }
    }
    ::WSASetLastError(code);
    return is_open;
}

bool send_all(int descriptor, byte_view data) {
    while (!data.empty()) {
        const std::ptrdiff_t size = write_stream(descriptor, {&data, 1});
        if (size < 0) return false;
        data = data.subspan(static_cast<std::size_t>(size));
    }
    return true;
}

std::size_t receive_some(int descriptor, std::span<std::byte> into) {
    return static_cast<std::size_t>(std::max<std::ptrdiff_t>(read_stream(descriptor, into), 0));
}

void end_sending(int descriptor) { ::shutdown(socket_of(descriptor), SD_SEND); }

int duplicate_descriptor(int descriptor) {
    WSAPROTOCOL_INFOW copied{};
    if (::WSADuplicateSocketW(socket_of(descriptor), ::GetCurrentProcessId(), &copied) != 0)
        return -1;
    return take_over_descriptor(open_winsock(FROM_PROTOCOL_INFO, &copied));
}

int take_over_descriptor(int descriptor) {
    if (descriptor >= 0)
        ::SetHandleInformation(std::bit_cast<HANDLE>(socket_of(descriptor)), HANDLE_FLAG_INHERIT,
                               0);
    return descriptor;
}

result<stream_kind> prepare_stream(int descriptor) {
    int type = 0;
    int size = sizeof type;
    if (::getsockopt(socket_of(descriptor), SOL_SOCKET, SO_TYPE, reinterpret_cast<char*>(&type),
                     &size) == 0)
        return stream_kind::socket;
    return fail(errc::unreachable,
                needs_linux("a stream over a pipe or a serial port",
                            "give a socket, or move the bytes through a byte_pipe")
                    .detail);
}

std::ptrdiff_t read_stream(int descriptor, std::span<std::byte> into) {
    return ::recv(socket_of(descriptor), reinterpret_cast<char*>(into.data()),
                  size_as_int(into.size()), 0);
}

std::ptrdiff_t write_stream(int descriptor, std::span<const byte_view> parts) {
    const auto first = std::ranges::find_if_not(parts, &byte_view::empty);
    if (first == parts.end()) return 0;
    return ::send(socket_of(descriptor), reinterpret_cast<const char*>(first->data()),
                  size_as_int(first->size()), 0);
}

void discard_unsent(int /*descriptor*/) {} // closing a socket does not wait

bool open_poll_flag(std::array<int, 2>& ends) { return open_socket_pair(ends); }

void set_poll_flag(const std::array<int, 2>& ends, bool is_raised) {
    constexpr int loopback_ms_max = 1'000; // the byte goes through TCP
    char byte = 0;
    if (is_raised) {
        ::send(socket_of(ends[1]), &byte, 1, 0);
    } else if (poll_one(ends[0], POLLRDNORM, loopback_ms_max) != 0) {
        ::recv(socket_of(ends[0]), &byte, 1, 0);
    }
}

trusted_authorities system_authorities() {
    trusted_authorities out;
    HCERTSTORE store = ::CertOpenSystemStoreW(0, L"ROOT");
    if (store == nullptr) return out;
    for (const CERT_CONTEXT* one = nullptr;
         (one = ::CertEnumCertificatesInStore(store, one)) != nullptr;) {
        const byte_view encoded = std::as_bytes(std::span(one->pbCertEncoded, one->cbCertEncoded));
        if (vouches_for_servers(one)) out.certificates.emplace_back(encoded.begin(), encoded.end());
    }
    ::CertCloseStore(store, 0);
    return out;
}

result<std::vector<lan_address>> read_lan_addresses() { return fail(no_multicast()); }

result<std::unique_ptr<multicast_socket>>
multicast_socket::open(ipv4_endpoint /*group*/, const std::vector<lan_address>& /*at*/) {
    return fail(no_multicast());
}

} // namespace weft
