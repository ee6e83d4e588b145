#pragma once
#include "base/format_level.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/keyspace.hpp"

#include <algorithm>
#include <string>

// An area stores the format level that its readers need, as a register under `level_key`. So devices, backups
// and restores get it with the data, before all that relies on it.
namespace weft {

// The number in a register of weft's own; 0 if there is none.
[[nodiscard]] inline std::uint32_t stored_level(const keyspace& state,
                                                std::span<const std::string_view> path) {
    const object* there = state.find(path, {type_kind::lww_register});
    if (there == nullptr) return 0;
    return static_cast<std::uint32_t>(
        latest(*there->writes())->payload.content.as_int().value_or(0));
}

[[nodiscard]] inline std::uint32_t level_of_area(const keyspace& state) {
    return std::max(peer_level_min, stored_level(state, {&level_key, 1}));
}
[[nodiscard]] inline bool is_raised(const keyspace& state) {
    return level_of_area(state) >= format_level;
}

// Refuses a peer that reads only `reads`, if the area needs more.
[[nodiscard]] inline result<void> check_reads_area(const keyspace& state, const std::string& area,
                                                   const std::string& peer, std::uint32_t reads) {
    if (reads >= format_level || reads >= level_of_area(state)) return {};
    return fail(errc::incompatible,
                "'" + peer + "' runs weft 0.6.0, which cannot read " +
                    (area.empty() ? "the cluster's data" : "area '" + area + "'") +
                    " (format level " + std::to_string(level_of_area(state)) +
                    "). Upgrade weft there, and start it on the same directory: it keeps its "
                    "data, and then sends its changes");
}

} // namespace weft
