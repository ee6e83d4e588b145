#pragma once
#include <cstdint>
#include <string>

namespace weft {

// A configured member of the cluster: what a plan needs to know about it.
struct member {
    std::string name{};     // unique in the cluster
    std::string url{};      // where it listens; empty if it only dials
    std::string region{};   // empty: the one region there is
    std::uint32_t cost = 1; // of its links, relative to others
    // Most members that should be linked with this one cannot reach it. A plan still gives it a link, but
    // lets no traffic of others depend on it.
    bool down = false;
    // It takes part in the election of a primary. A plan links every two such members, whatever its shape.
    bool votes = false;
    // It holds only some areas. A plan links it with full members, and lets no traffic of others depend on
    // it.
    bool partial = false;

    bool operator==(const member&) const = default;
};

} // namespace weft
