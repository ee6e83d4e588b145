#pragma once
#include "base/env.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/core.hpp"
#include "replica/storage/snapshot_store.hpp"

#include <memory>
#include <span>
#include <vector>

namespace weft {

// A snapshot that cannot be used.
struct damaged_snapshot {
    log_index at{};
    error why; // names file and offset
};

// The newest snapshot that is good and not before `base`, in a core that has replayed nothing else; an empty
// core if there is none and none is needed.
struct starting_state {
    std::unique_ptr<core> state;
    log_index at{};                        // the runs before it are in it
    version_vector floor;                  // operations up to it may be missing in the log
    std::vector<damaged_snapshot> damaged; // newer ones, and older ones whose header cannot be read
};

//   rules_since   as in arbiter::had_rules_since
//   slow_clock    as in clocks::had_slow_clock; 0 if the clock was right
//   log_damaged   every snapshot from `base` on is damaged or missing, and the log cannot stand in for them
[[nodiscard]] result<starting_state>
load_newest(env& environment, std::span<const snapshot_info> kept, const engine_options& options,
            std::optional<log_index> base, std::optional<log_index> rules_since,
            replica_id slow_clock = {});
// The log index since which the conflict rules of `options` apply; nothing if the directory had other rules.
[[nodiscard]] std::optional<log_index> rules_since(const std::optional<identity>& known,
                                                   const engine_options& options);

// Opens the log, and applies its runs from `into.at` on. The core's options fill in the rest of `how`.
[[nodiscard]] result<std::unique_ptr<wal>> replay_log(env& environment, starting_state& into,
                                                      wal_options how);

// What a directory holds: the starting state, with the log after it replayed. replay_directory changes
// nothing on the disk. `missing` names the files that the identity lists, that are gone, and that were not
// needed.
//
//   errors   of load_newest and of open_wal; what a run is refused for, with file and offset
struct replayed_state {
    starting_state start;
    std::unique_ptr<wal> log;
    std::vector<std::string> missing; // each: file, and what its loss means
};
[[nodiscard]] result<replayed_state> replay_directory(env& environment,
                                                      std::span<const snapshot_info> kept,
                                                      const engine_options& options,
                                                      const std::optional<identity>& known,
                                                      std::uint64_t skipped_bytes_min = UINT64_MAX);

// From how many bytes on a start leaves unread what it does not need: see wal_options and volume_options.
[[nodiscard]] std::uint64_t worth_skipping_bytes(const engine_options& options);

} // namespace weft
