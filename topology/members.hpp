#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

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
    // Its bytes have a price. A plan prefers others as relays, and gives it as few links as it can.
    bool metered = false;

    bool operator==(const member&) const = default;
};

// The index of a member in a list that is sorted by name; the list's size if it is not there.
[[nodiscard]] inline std::size_t index_by_name(const std::vector<member>& sorted,
                                               std::string_view name) {
    auto found =
        std::lower_bound(sorted.begin(), sorted.end(), name,
                         [](const member& m, std::string_view wanted) { return m.name < wanted; });
    const bool is_there = found != sorted.end() && found->name == name;
    return is_there ? static_cast<std::size_t>(found - sorted.begin()) : sorted.size();
}

// Whether a metered member can depend on this one for its only link.
[[nodiscard]] inline bool can_serve_metered(const member& one) {
    return !one.partial && !one.metered && !one.url.empty();
}

// Whether there are full and partial members. If all are partial, a plan treats them as full ones.
[[nodiscard]] inline bool has_both_kinds(const std::vector<member>& all) {
    auto is_partial = [](const member& m) { return m.partial; };
    return std::any_of(all.begin(), all.end(), is_partial) &&
           !std::all_of(all.begin(), all.end(), is_partial);
}

} // namespace weft
