#pragma once
#include "base/result.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// What applications see of areas: docs/areas.md.
namespace weft {

// An area's name is 1 to limits::name_bytes_max bytes of UTF-8, without spaces, control characters, commas
// and `*`. Any other name is invalid_argument, with the reason.
[[nodiscard]] result<void> check_area_name(std::string_view name);

// The cluster name that the files, bundles and archive of an area carry. It keeps them from being mistaken
// for those of another area.
[[nodiscard]] std::string cluster_of_area(std::string_view cluster, std::string_view area);

// Whether an area that this member holds can be used.
enum class area_state : std::uint8_t {
    here,
    not_here_yet, // the member holds the area, and its state has not come
    releasing,    // the member takes no writes there, and waits until a full member has all
    released,     // only in events
    stopped,      // its files are damaged, or changes of it cannot be applied
};
[[nodiscard]] std::string_view to_string(area_state state);

// An area that this member holds.
struct area_status {
    std::string name;
    area_state state{};
    std::string error; // why it is stopped
    std::uint64_t objects = 0;
    std::uint64_t state_bytes = 0; // in memory, while it is open
    std::uint64_t disk_bytes = 0;
    std::vector<std::string> holders; // by name: full members and partial ones, this one among them
    // Operations that no other member and no archive has confirmed: they would be lost with this machine.
    std::uint64_t only_here = 0;
    std::uint64_t conflicts_waiting = 0; // for a person
    bool open = false;                   // it is in memory
    // As in replica_status.
    std::uint64_t expired_objects = 0;
    std::string expiry_waits = {};
    std::uint64_t conflicts_failing = 0;
    std::uint64_t conflicts_out_of_bounds = 0;
    std::uint64_t unclaimed_counters = 0;
    std::uint64_t void_changes = 0; // that are listed: replica::void_changes
    std::uint64_t conflicts = 0;    // also those that a rule has decided
};

// Totals over all areas of a member, except the common area.
struct area_totals {
    bool partial = false; // the member holds only the areas that it names
    std::uint64_t held = 0;
    std::uint64_t open = 0;
    std::uint64_t not_here_yet = 0;
    std::uint64_t stopped = 0;
    std::uint64_t objects = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t only_here = 0;
    std::uint64_t conflicts_waiting = 0;
    std::uint64_t expired_objects = 0;
    std::string expiry_waits = {}; // of the first area where they do, with its name
    std::uint64_t conflicts_failing = 0;
    std::uint64_t conflicts_out_of_bounds = 0;
    std::uint64_t unclaimed_counters = 0;
    std::string largest = {}; // the area that is nearest to replica_options::state_bytes_max
    std::uint64_t largest_state_bytes = 0;
    std::uint64_t void_changes = 0;    // those of the common area, too
    bool reaches_only_partial = false; // this partial member has links, but none with a full member
    // For absent peers, by name: how many of the areas that one holds have changed here since it was last
    // heard. Changes before this replica's start are not counted.
    std::map<std::string, std::uint64_t> lacked_by_absent = {};
    std::uint64_t conflicts = 0; // as in area_status

    // The entry of `lacked_by_absent`, or 0.
    [[nodiscard]] std::uint64_t lacked_by(const std::string& peer) const {
        auto found = lacked_by_absent.find(peer);
        return found == lacked_by_absent.end() ? 0 : found->second;
    }
};

// The state of an area has changed.
struct area_event {
    std::string name;
    area_state state{};
};
// The callback of replica::on_area.
using area_callback = std::function<void(const area_event&)>;

} // namespace weft
