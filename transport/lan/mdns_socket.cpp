#include "transport/lan/mdns_socket.hpp"

#include "base/descriptors.hpp"
#include "transport/asio_context.hpp"
#include "transport/lan/packets.hpp"
#include "transport/limits.hpp"
#include "transport/sockets.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>

#include <algorithm>
#include <array>
#include <cstring>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <set>

namespace weft {
namespace {

using udp_socket = boost::asio::ip::udp::socket;

tl::unexpected<error> lan_refusal(const std::string& what, int code,
                                  const std::string& remedy = {}) {
    return fail(errc::unreachable, what + ": " + std::generic_category().message(code) + remedy);
}

sockaddr_in group_address() {
    sockaddr_in out{};
    out.sin_family = AF_INET;
    out.sin_port = htons(mdns_port);
    out.sin_addr.s_addr = htonl(mdns_group);
    return out;
}

std::uint32_t number_of(const sockaddr* address) {
    sockaddr_in in{};
    std::memcpy(&in, address, sizeof in);
    return ntohl(in.sin_addr.s_addr);
}

// One packet with its other end and its interface, as sendmsg and recvmsg take it.
struct datagram {
    datagram(void* data, std::size_t size) : content{data, size} {
        header.msg_name = &other;
        header.msg_namelen = sizeof other;
        header.msg_iov = &content;
        header.msg_iovlen = 1;
        header.msg_control = control.data();
        header.msg_controllen = control.size();
    }
    datagram(const datagram&) = delete;
    datagram& operator=(const datagram&) = delete;

    iovec content;
    sockaddr_in other = group_address();
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in_pktinfo))> control{};
    msghdr header{};
};

result<void> open_udp(udp_socket& into) {
    int number = open_descriptor(
        [] { return ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); });
    auto failure = hand_over(into, boost::asio::ip::udp::v4(), number);
    return failure ? lan_refusal("no socket for multicast", failure.value()) : result<void>();
}

class asio_mdns_socket final : public mdns_socket {
public:
    asio_mdns_socket(asio_loop& event_loop, receiver on_packet)
        : socket_(context_of(event_loop)), on_packet_(std::move(on_packet)) {}

    result<void> start(const std::vector<lan_address>& at) {
        if (auto opened = open_udp(socket_); !opened) return opened;
        const int number = socket_.native_handle();
        auto set = [number](int level, int name, const auto& content) {
            return ::setsockopt(number, level, name, &content, sizeof content) == 0;
        };
        // Bound to 0.0.0.0, the socket would take the unicast packets of other mDNS programs.
        sockaddr_in group = group_address();
        if (!set(SOL_SOCKET, SO_REUSEADDR, 1) || !set(IPPROTO_IP, IP_PKTINFO, 1) ||
            !set(IPPROTO_IP, IP_MULTICAST_TTL, 255) ||
            ::bind(number, reinterpret_cast<sockaddr*>(&group), sizeof group) != 0) {
            int code = errno;
            return lan_refusal("UDP port 5353 cannot be used", code,
                               code != EADDRINUSE ? ""
                                                  : "; another mDNS program does not share it, as "
                                                    "Avahi with disallow-other-stacks=yes");
        }
        std::set<unsigned> joined;
        for (const lan_address& one : at) {
            ip_mreqn membership{group.sin_addr, {}, static_cast<int>(one.index)};
            auto joins = [&] {
                udp_socket& newest = joiners_.empty() ? socket_ : joiners_.back();
                return ::setsockopt(newest.native_handle(), IPPROTO_IP, IP_ADD_MEMBERSHIP,
                                    &membership, sizeof membership) == 0;
            };
            if (!joined.insert(one.index).second || joins()) continue;
            if (errno == ENOBUFS && open_udp(joiners_.emplace_back(socket_.get_executor())) &&
                joins())
                continue;
            int code = errno;
            return lan_refusal("multicast cannot be received on " + one.interface, code,
                               "; name the interfaces to use, as in lan:eth0");
        }
        await_packets();
        return {};
    }

    result<void> send(const lan_address& from, udp_address to, byte_view packet) override {
        datagram out(const_cast<std::byte*>(packet.data()), packet.size()); // only read
        out.other.sin_addr.s_addr = htonl(to.address);
        out.other.sin_port = htons(to.port);
        in_pktinfo way{static_cast<int>(from.index), {htonl(from.address)}, {}};
        cmsghdr* part = CMSG_FIRSTHDR(&out.header);
        part->cmsg_level = IPPROTO_IP;
        part->cmsg_type = IP_PKTINFO;
        part->cmsg_len = CMSG_LEN(sizeof way);
        std::memcpy(CMSG_DATA(part), &way, sizeof way);
        if (::sendmsg(socket_.native_handle(), &out.header, 0) >= 0) return {};
        int code = errno;
        return lan_refusal("multicast cannot be sent on " + from.interface, code,
                           code == EPERM ? "; let the firewall pass UDP port 5353" : "");
    }

private:
    // One packet for each turn of the loop, so that a flood does not hold up the links.
    void await_packets() {
        socket_.async_wait(udp_socket::wait_read, [this, alive = std::weak_ptr(alive_)](
                                                      const boost::system::error_code& failure) {
            if (alive.expired() || failure) return;
            receive();
            await_packets();
        });
    }

    void receive() {
        datagram in(buffer_.data(), buffer_.size());
        ssize_t size = ::recvmsg(socket_.native_handle(), &in.header, 0);
        const cmsghdr* part = size < 0 ? nullptr : CMSG_FIRSTHDR(&in.header);
        if (part == nullptr || part->cmsg_type != IP_PKTINFO ||
            (in.header.msg_flags & MSG_TRUNC) != 0)
            return;
        in_pktinfo way{};
        std::memcpy(&way, CMSG_DATA(part), sizeof way);
        on_packet_(byte_view(buffer_).first(static_cast<std::size_t>(size)),
                   static_cast<unsigned>(way.ipi_ifindex),
                   {ntohl(in.other.sin_addr.s_addr), ntohs(in.other.sin_port)});
    }

    udp_socket socket_;
    // Linux lets a socket join 20 groups, and gives a group's packets to each socket at its port.
    std::vector<udp_socket> joiners_;
    receiver on_packet_;
    bytes buffer_ = bytes(limits::lan_packet_bytes_max);
    std::shared_ptr<void> alive_ = std::make_shared<char>();
};

} // namespace

result<std::vector<lan_address>> read_lan_addresses() {
    streams_reserved meanwhile;
    ifaddrs* first = nullptr;
    if (::getifaddrs(&first) != 0) {
        int code = errno;
        return lan_refusal(
            "the machine's addresses cannot be read", code,
            code == EAFNOSUPPORT ? "; add AF_NETLINK to the unit's RestrictAddressFamilies" : "");
    }
    std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all(first, ::freeifaddrs);
    constexpr unsigned needed = IFF_UP | IFF_RUNNING | IFF_MULTICAST;
    std::vector<lan_address> out;
    for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
        if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
        const bool is_loopback =
            (one->ifa_flags & IFF_UP) != 0 && number_of(one->ifa_addr) == INADDR_LOOPBACK;
        if (!is_loopback && (one->ifa_flags & (needed | IFF_LOOPBACK | IFF_POINTOPOINT)) != needed)
            continue;
        std::string name = one->ifa_name;
        name = name.substr(0, name.find(':')); // eth0:1 is an address of eth0
        if (unsigned index = ::if_nametoindex(name.c_str()))
            out.push_back({name, index, number_of(one->ifa_addr), number_of(one->ifa_netmask)});
    }
    std::ranges::sort(out);
    return out;
}

std::string dotted(std::uint32_t address) {
    return boost::asio::ip::address_v4(address).to_string();
}

result<std::unique_ptr<mdns_socket>>
mdns_socket::open(asio_loop& event_loop, const std::vector<lan_address>& at, receiver on_packet) {
    auto out = std::make_unique<asio_mdns_socket>(event_loop, std::move(on_packet));
    if (auto started = out->start(at); !started) return fail(started.error());
    return out;
}

} // namespace weft
