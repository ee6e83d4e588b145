#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace weft {

// How a member uses its disk, in all areas: docs/disk.md. The figures are estimates.
struct disk_status {
    // 'weft compact' can free up to so much in logs and snapshots.
    std::uint64_t freeable_bytes = 0;
    // What the member gives up by itself before it refuses a write: older snapshots, and the log before the
    // newest ones.
    std::uint64_t spare_bytes = 0;
    // Writes that add data leave so much free, for deletions and a snapshot. 0 if the disk's size is unknown.
    std::uint64_t reserve_bytes = 0;
    // The size of the next snapshot of the largest area. It has to fit beside the present one.
    std::uint64_t snapshot_bytes = 0;
    std::string largest_area; // that area; empty for the common one
    std::string
        remedy; // for people: how to get out of a full disk; empty unless writes are refused
    // While a compaction runs: how many areas it has done, and how many there are. Else both are 0.
    std::uint64_t compacted_areas = 0;
    std::uint64_t areas_to_compact = 0;
};

// Files that a compaction could not remove, or remains of deleted data that have to stay in the state.
struct kept_files {
    std::string area;        // empty for the common area, and for files that all areas share
    std::string what;        // such as "log", "snapshot" or "blocks", or the name of a file
    std::uint64_t bytes = 0; // their size
    std::string why;         // for people: who still needs them
};

// What weft::compact has done. The sizes are those of logs, snapshots and blocks.
struct compaction_report {
    std::uint64_t areas = 0;        // that were compacted, with the common one
    std::uint64_t before_bytes = 0; // when it began
    std::uint64_t after_bytes = 0;  // when it ended
    std::vector<kept_files> kept;   // these may still hold deleted values

    // 0 if the files have grown, as they can by a first snapshot or by writes meanwhile.
    [[nodiscard]] std::uint64_t freed_bytes() const {
        return before_bytes > after_bytes ? before_bytes - after_bytes : 0;
    }
};

} // namespace weft
