#pragma once
#include "base/format_level.hpp"
#include "base/ids.hpp"
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "clock/version_vector.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// The ids that a replica had before, oldest first. Ids that wrote nothing are included, because others may
// have sent them rights on bounded counters. The replica spends the rights of all but the first `unclaimed`.
struct earlier_ids {
    std::vector<replica_id> ids;
    std::size_t unclaimed = 0;

    // Appends an id. Without `inherits`, it and all ids before it become unclaimed.
    void add(replica_id before, bool inherits);
    bool operator==(const earlier_ids&) const = default;
};

// An operation, and the stamp of its change.
struct stamped_dot {
    dot at;
    hlc stamp;

    bool operator==(const stamped_dot&) const = default;
};

// Who a replica is in this life of its process.
struct replica_identity {
    replica_id id{};
    replica_id predecessor{}; // the last id before under which it wrote, 0 if none
    // If set, a start needs a snapshot at this log index or later. That snapshot holds a peer's state, which
    // is in no log.
    std::optional<log_index> base = {};
    // Files that must exist beside this identity, so that a start notices missing ones: the log from
    // `log_first` on, and these snapshots, oldest first. There may be more.
    log_index log_first{};
    std::vector<log_index> snapshots = {};
    // The first earlier id of which peers have another history; 0 if none.
    replica_id forked{};
    earlier_ids earlier = {};
    // The formats that members read.
    std::vector<member_format> formats = {};
    std::vector<std::string> met = {}; // configured peers that answered once, by URL
    // The replica started empty, and still lacks what its peers had then.
    bool awaits_state = false;
    // This machine's clock was behind those of most others, so stamps followed theirs.
    bool clock_behind = false;
    // For own ids: the op counter from which on no operation has left this replica.
    version_vector unsent = {};
    std::vector<stamped_dot> newest = {}; // as history::newest_stamps
    bool removed = false;                 // it knows that it was removed
    // Set if the conflict rules have changed since the start: the log index since which they apply.
    std::optional<log_index> rules_since = {};
    std::uint64_t rules_version = 0; // with `rules_since`
    bool is_raised =
        false; // the area has format level 8, so release 0.6.0 must refuse the directory
};

} // namespace weft
