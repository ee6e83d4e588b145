#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <array>
#include <chrono>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

// What weft needs of sockets beyond Asio. A descriptor is an int on every system: Windows uses only 32 bits
// of a SOCKET. New descriptors follow the rules of base/descriptors.hpp. A call that fails gives -1 or false,
// and `last_socket_error` says why.
namespace weft {

// errno, or Winsock's error. Asio's errors have the same numbers.
[[nodiscard]] int last_socket_error();
[[nodiscard]] std::string system_error_text(int code);
[[nodiscard]] bool is_bad_descriptor(int code);

[[nodiscard]] int new_stream_socket(int family);
[[nodiscard]] int accepted_socket(int listening);
void close_socket(int descriptor);
// Waits in the caller's thread, also if the socket never blocks. It may return early.
void await_socket(int descriptor, bool to_write);
// Whether bytes, the end or an error arrive within that time.
[[nodiscard]] bool is_readable(int descriptor, int wait_ms);
// Ends both directions, and so the wait of another thread in `await_socket`.
void end_connection(int descriptor);
// Bounds a call that sends or connects, and blocks.
void limit_send_time(int descriptor, std::chrono::seconds most);
// Whether nothing can reach the peer any more. A peer that has closed only its sending side is still there.
[[nodiscard]] bool has_peer_left(int descriptor);
// The next byte that has arrived. It stays there to be read.
[[nodiscard]] std::optional<char> next_byte(int descriptor);
// Whether the peer has closed its side, even if some of its bytes are still unread.
[[nodiscard]] bool is_closed_by_peer(int descriptor);
// For how long nothing has arrived on a TCP connection, also before it was accepted; 0 if that is not known.
[[nodiscard]] std::uint32_t ms_since_arrival(int descriptor);
// How many bytes were written to the socket and not sent yet; 0 if the system does not tell.
[[nodiscard]] std::uint64_t unsent_bytes(int descriptor);
// How many bytes of a TCP connection the peer has acknowledged, where the system tells that instead. Bytes
// that were sent twice may count twice.
[[nodiscard]] std::optional<std::uint64_t> acknowledged_bytes(int descriptor);

// ---- Listening

// Lets the socket bind to a port that was closed a moment ago, but never to one where another socket listens.
[[nodiscard]] bool allow_rebinding(int descriptor);
// Lets the socket bind to an address that this machine does not have yet. It is reached as soon as the
// address appears. False if the system does not support that.
[[nodiscard]] bool allow_missing_address(int descriptor, int family);
// Whether a socket can bind to that sockaddr.
[[nodiscard]] bool can_bind(int family, byte_view address);
// Whether this process itself listens at that port, or, if it is 0, at the socket of that path.
[[nodiscard]] bool listens_itself(std::uint16_t port, const std::string& path = {});

// ---- Unix sockets. On Windows these calls fail

// Binds to a file that only the owner of its folder can open.
[[nodiscard]] bool bind_for_owner(int descriptor, const std::string& path);
// Never waits. A path that begins with @ is in the abstract namespace.
bool send_local_datagram(const std::string& path, std::string_view content);

// ---- Streams of applications. On Linux they may also be pipes and devices

// Two connected sockets that block. The first one stays weft's; the second one is to be given away.
[[nodiscard]] bool open_socket_pair(std::array<int, 2>& ends);
// These three are for sockets that block. `receive_some` gives 0 at the end, and after a failure.
[[nodiscard]] bool send_all(int descriptor, byte_view data);
[[nodiscard]] std::size_t receive_some(int descriptor, std::span<std::byte> into);
void end_sending(int descriptor);

[[nodiscard]] int duplicate_descriptor(int descriptor);
// Makes a descriptor of the application one of weft's. Its number may change.
[[nodiscard]] int take_over_descriptor(int descriptor);
enum class stream_kind : std::uint8_t { socket, other };
// Puts a terminal into raw mode. unreachable for what is no stream, such as a file.
[[nodiscard]] result<stream_kind> prepare_stream(int descriptor);
// As read and writev, but without SIGPIPE.
[[nodiscard]] std::ptrdiff_t read_stream(int descriptor, std::span<std::byte> into);
[[nodiscard]] std::ptrdiff_t write_stream(int descriptor, std::span<const byte_view> parts);
// Closing a serial port would wait until its bytes are sent.
void discard_unsent(int descriptor);

// A flag for the event loop of an application: the first descriptor is readable while the flag is raised.
// Raise and lower it in turns.
[[nodiscard]] bool open_poll_flag(std::array<int, 2>& ends);
void set_poll_flag(const std::array<int, 2>& ends, bool is_raised);

// ---- TLS

// Whom this system trusts.
struct trusted_authorities {
    std::vector<std::string> bundles; // PEM files; the first one that exists counts
    std::vector<bytes> certificates;  // DER
};
[[nodiscard]] trusted_authorities system_authorities();

// ---- Multicast, for mDNS

// An IPv4 address of this machine, on an interface that is up and carries multicast.
struct lan_address {
    std::string interface;
    unsigned index = 0;        // of the interface
    std::uint32_t address = 0; // in the host's byte order, and so is:
    std::uint32_t mask = 0;

    [[nodiscard]] bool has_in_subnet(std::uint32_t other) const {
        return ((other ^ address) & mask) == 0;
    }
    [[nodiscard]] bool is_loopback() const { return address >> 24U == 127; }
    auto operator<=>(const lan_address&) const = default;
};

// Sorted. Point-to-point interfaces are left out.
[[nodiscard]] result<std::vector<lan_address>> read_lan_addresses();

struct ipv4_endpoint { // in the host's byte order
    std::uint32_t address = 0;
    std::uint16_t port = 0;
};

// A UDP socket in a group, whose port other programs may share. It never waits.
class multicast_socket {
public:
    struct packet {
        std::size_t size = 0;
        unsigned index = 0; // of the interface where it came in
        ipv4_endpoint sender;
    };

    [[nodiscard]] static result<std::unique_ptr<multicast_socket>>
    open(ipv4_endpoint group, const std::vector<lan_address>& at);
    virtual ~multicast_socket() = default;

    // To wait for packets. This object closes it.
    [[nodiscard]] virtual int descriptor() const = 0;
    [[nodiscard]] virtual result<void> send(const lan_address& from, ipv4_endpoint to,
                                            byte_view content) = 0;
    // Nothing if no packet is there, or if it does not fit.
    [[nodiscard]] virtual std::optional<packet> receive(std::span<std::byte> into) = 0;
};

} // namespace weft
