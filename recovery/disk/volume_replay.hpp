#pragma once
#include "base/env.hpp"
#include "recovery/disk/volume.hpp"
#include "recovery/disk/volume_checkpoint.hpp"

#include <cstdint>
#include <memory>

namespace weft {

// What a start found in the segments of a volume, apart from the files.
struct replayed_volume {
    std::deque<volume_segment> segments; // oldest first; empty if there is no volume
    std::unique_ptr<file> newest;        // the last of them, open
    std::uint64_t end = 0;         // the position behind all that counts; all of that is durable
    std::uint64_t skipped_end = 0; // the bytes before this position were not read
    std::uint64_t oldest_needed = 0;
    std::uint64_t next_file = 1;
    area_store::doubts doubted; // as stored: without the cut of this start
    bool ends_with_mark = true; // the last record is empty, and proves all before it durable
    // The volume was cut at `end`. One byte still follows there, so every start finds a torn tail until the
    // caller has written the raised doubts over that byte.
    bool cut = false;
};

// Fills `index` from the checkpoint and the segments, cuts a torn tail, and makes the rest durable. Needs no
// free space. Changes nothing if it answers log_damaged, wrong_cluster or incompatible.
[[nodiscard]] result<replayed_volume> replay_volume(env& environment, const volume_options& options,
                                                    volume_index& index);

} // namespace weft
