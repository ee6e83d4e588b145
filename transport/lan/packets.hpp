#pragma once
#include "base/bytes.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// The packets by which members find each other: mDNS (RFC 6762) and DNS-SD (RFC 6763), for the service
// `_weft._tcp.local`. docs/internals/protocol.md, "Discovery on a LAN", describes them. No I/O.
namespace weft {

inline constexpr std::uint16_t mdns_port = 5353;
inline constexpr std::uint32_t mdns_group = 0xE00000FB; // 224.0.0.251

// One listener of a member, at one address.
struct lan_instance {
    std::string
        label; // the first label of the instance's name and of its host's name; in lower case
    std::uint16_t port = 0;
    std::string proof = {}; // TXT `m`: shows that it belongs to the asker's cluster
    std::string list_proof =
        {}; // TXT `l`: shows which list of members it has; empty if it has none

    bool operator==(const lan_instance&) const = default;
};

// What a packet says about weft's service. Everything else in it is left out.
struct lan_packet {
    // Of a query:
    bool asks_for_all = false;
    std::vector<std::string> asked = {}; // labels of names below `local` that may be an instance's
    std::vector<std::string> known = {}; // instances that the asker knows, so they need not answer
    // Of a response:
    std::vector<lan_instance> answers = {};
};

// Nothing if the packet is malformed, or larger than limits::lan_packet_bytes_max.
[[nodiscard]] std::optional<lan_packet> parse_lan_packet(byte_view data);

// Asks all instances to answer.
[[nodiscard]] bytes lan_question();
// `address` is IPv4, in the host's byte order. A goodbye tells browsers to forget the instance.
[[nodiscard]] bytes lan_answer(const lan_instance& own, std::uint32_t address,
                               bool goodbye = false);
// The answer to a `query` that came from another port than 5353, and that parse_lan_packet has read.
[[nodiscard]] bytes lan_one_shot_answer(const lan_instance& own, std::uint32_t address,
                                        byte_view query);

} // namespace weft
