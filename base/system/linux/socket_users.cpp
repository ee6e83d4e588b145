// The owners of sockets, by sock_diag(7).
#include "base/system/socket_users.hpp"

#include "base/descriptors.hpp"
#include "base/system/linux/calls.hpp"

#include <cstring>
#include <fstream>
#include <limits>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace weft {
namespace {

union inet_address {
    sockaddr any;
    sockaddr_in v4;
    sockaddr_in6 v6;
};

// Reads one end of a socket with getsockname or getpeername. Gives its family, or AF_UNSPEC.
template <class Call>
sa_family_t read_end(Call call, int descriptor, void* address, std::uint16_t& port) {
    inet_address end{};
    socklen_t size = sizeof end;
    if (call(descriptor, &end.any, &size) != 0) return AF_UNSPEC;
    if (end.any.sa_family == AF_INET) {
        std::memcpy(address, &end.v4.sin_addr, sizeof end.v4.sin_addr);
    } else {
        std::memcpy(address, &end.v6.sin6_addr, sizeof end.v6.sin6_addr);
    }
    port = end.v4.sin_port; // both families have it in the same place
    return end.any.sa_family;
}

// A user namespace shows all the users that it does not map as nobody.
bool stands_for_many(uid_t user) {
    constexpr uid_t nobody = 65'534;
    if (user != nobody) return false;
    static const bool maps_some = [] {
        uid_t inside = 0;
        uid_t outside = 0;
        uid_t count = 0;
        return std::ifstream("/proc/self/uid_map") >> inside >> outside >> count &&
               count != std::numeric_limits<uid_t>::max();
    }();
    return maps_some;
}

class diag_users final : public socket_users {
public:
    socket_user of_peer(int connected) override {
        inet_diag_sockid id{};
        const sa_family_t family = read_end(::getpeername, connected, id.idiag_src, id.idiag_sport);
        if (family != read_end(::getsockname, connected, id.idiag_dst, id.idiag_dport))
            return socket_user::unknown;
        return look_up(family, id);
    }

    socket_user of_listener(int listening) override {
        inet_diag_sockid id{};
        const sa_family_t family = read_end(::getsockname, listening, id.idiag_src, id.idiag_sport);
        return look_up(family, id);
    }

private:
    socket_user look_up(sa_family_t family, const inet_diag_sockid& id) {
        struct {
            nlmsghdr head;
            inet_diag_req_v2 body;
        } request{};
        request.head = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, ++sequence_, 0};
        request.body = {static_cast<std::uint8_t>(family), IPPROTO_TCP, 0, 0, ~0U, id};
        request.body.id.idiag_if =
            1; // loopback; it also finds sockets that are bound to no interface
        request.body.id.idiag_cookie[0] = request.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
        struct {
            nlmsghdr head;
            inet_diag_msg body;
        } answer{};
        // The kernel has answered when `send` returns. What does not fit into `answer` is dropped.
        if (::send(kernel_.number, &request, sizeof request, 0) < 0 ||
            ::recv(kernel_.number, &answer, sizeof answer, MSG_DONTWAIT) != sizeof answer ||
            answer.head.nlmsg_seq != sequence_ || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
            return socket_user::unknown;
        // A closed socket has no inode, and shows as root's. For a connection that is gone altogether, the
        // kernel answers with any listener at its port.
        const inet_diag_msg& found = answer.body;
        if (found.idiag_inode == 0 || found.id.idiag_dport != id.idiag_dport ||
            stands_for_many(found.idiag_uid))
            return socket_user::unknown;
        return found.idiag_uid == 0 || found.idiag_uid == ::geteuid() ? socket_user::own
                                                                      : socket_user::other;
    }

    owned_descriptor kernel_{open_descriptor(
        [] { return ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG); })};
    std::uint32_t sequence_ = 0;
};

} // namespace

std::unique_ptr<socket_users> socket_users::open() { return std::make_unique<diag_users>(); }

} // namespace weft
