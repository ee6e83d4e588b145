// The owners of sockets, by the system's table of connections.
#include "base/system/socket_users.hpp"

#include "base/system/windows/calls.hpp"

#include <bit>
#include <cstring>
#include <span>
#include <vector>
#include <winsock2.h>
#include <ws2tcpip.h>
// This needs Winsock before it.
#include <iphlpapi.h>

namespace weft {
namespace {

bool is_row_of(const MIB_TCPROW_OWNER_MODULE& row, const SOCKADDR_INET& local,
               const SOCKADDR_INET& remote) {
    return row.dwLocalAddr == local.Ipv4.sin_addr.s_addr &&
           row.dwRemoteAddr == remote.Ipv4.sin_addr.s_addr;
}

bool is_row_of(const MIB_TCP6ROW_OWNER_MODULE& row, const SOCKADDR_INET& local,
               const SOCKADDR_INET& remote) {
    return std::memcmp(row.ucLocalAddr, &local.Ipv6.sin6_addr, sizeof row.ucLocalAddr) == 0 &&
           std::memcmp(row.ucRemoteAddr, &remote.Ipv6.sin6_addr, sizeof row.ucRemoteAddr) == 0;
}

// The table names the process that made the socket. A child may have inherited the socket, and a later
// process the number. So a process that is younger than the socket is not its owner.
socket_user user_of_process(DWORD number, std::int64_t socket_made) {
    const owned_handle process(::OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, FALSE, number));
    FILETIME made{};
    FILETIME unused{};
    if (!process || ::GetProcessTimes(process.get(), &made, &unused, &unused, &unused) == 0 ||
        (socket_made != 0 && std::bit_cast<std::int64_t>(made) > socket_made))
        return socket_user::unknown;
    return is_own_or_privileged(process.get()) ? socket_user::own : socket_user::other;
}

class table_users final : public socket_users {
public:
    socket_user of_peer(int connected) override {
        SOCKADDR_INET peer{};
        SOCKADDR_INET own{};
        if (!read_end(::getpeername, connected, peer) || !read_end(::getsockname, connected, own))
            return socket_user::unknown;
        return look_up(peer, own);
    }

    socket_user of_listener(int listening) override {
        SOCKADDR_INET own{};
        return read_end(::getsockname, listening, own) ? look_up(own, {}) : socket_user::unknown;
    }

private:
    template <class Call>
    static bool read_end(Call call, int descriptor, SOCKADDR_INET& into) {
        int size = sizeof into;
        return call(static_cast<SOCKET>(descriptor), reinterpret_cast<sockaddr*>(&into), &size) ==
               0;
    }

    socket_user look_up(const SOCKADDR_INET& local, const SOCKADDR_INET& remote) {
        DWORD outcome = ERROR_INSUFFICIENT_BUFFER;
        while (outcome == ERROR_INSUFFICIENT_BUFFER) {
            auto size = static_cast<DWORD>(table_.size() * sizeof table_[0]);
            outcome = ::GetExtendedTcpTable(table_.data(), &size, FALSE, local.si_family,
                                            TCP_TABLE_OWNER_MODULE_ALL, 0);
            if (outcome == ERROR_INSUFFICIENT_BUFFER)
                table_.resize(2 * (size / sizeof table_[0]) + 1);
        }
        if (outcome != NO_ERROR) return socket_user::unknown;
        return local.si_family == AF_INET ? find<MIB_TCPTABLE_OWNER_MODULE>(local, remote)
                                          : find<MIB_TCP6TABLE_OWNER_MODULE>(local, remote);
    }

    template <class Table>
    socket_user find(const SOCKADDR_INET& local, const SOCKADDR_INET& remote) const {
        const auto& all = *reinterpret_cast<const Table*>(table_.data());
        for (const auto& row : std::span(&all.table[0], all.dwNumEntries)) {
            // Both families have the port in the same place. A listener's remote port is undefined.
            const auto remote_port =
                static_cast<USHORT>(row.dwState == MIB_TCP_STATE_LISTEN ? 0 : row.dwRemotePort);
            if (static_cast<USHORT>(row.dwLocalPort) == local.Ipv4.sin_port &&
                remote_port == remote.Ipv4.sin_port && is_row_of(row, local, remote))
                return user_of_process(row.dwOwningPid, row.liCreateTimestamp.QuadPart);
        }
        return socket_user::unknown;
    }

    std::vector<std::uint64_t> table_; // words, for the alignment of its rows
};

} // namespace

std::unique_ptr<socket_users> socket_users::open() { return std::make_unique<table_users>(); }

} // namespace weft
