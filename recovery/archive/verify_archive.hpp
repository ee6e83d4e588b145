#pragma once
#include "base/env.hpp"
#include "recovery/archive/rebuild.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// The outcome of restoring a backup, or the newest moment, in memory.
struct verified_moment {
    std::string name; // of the backup; "latest" for the newest moment
    std::optional<error> problem;
    bool compared = false;        // the digest was compared with a member's
    std::uint64_t unchecked = 0;  // changes replayed after the last comparison
    std::uint64_t changes = 0;    // that were replayed
    std::uint64_t newest_ms = 0;  // when the newest change in it was made
    std::int64_t readable_ms = 0; // how long it took until the state could be read and written
    std::string area = {};
    std::uint64_t attachments = 0; // whose parts were read, and are good
    // Attachments of which this moment has only the reference: the bytes were not archived yet, or the area
    // did not have the file. They are no `problem`.
    std::vector<std::string> unarchived_attachments = {};
};

// Restores the backup of that name in memory. With an empty name, restores all backups and the newest moment.
// A restore that fails is listed with its `problem`. The areas follow the common one, each with its own
// backups. For states that are larger than memory, give the `pages` of recovery/scratch_blocks.hpp.
[[nodiscard]] result<std::vector<verified_moment>>
verify_archive(object_store& store, time_source& time, const std::string& name,
               const progress_function& progress = {}, const paging& pages = {});

// The outcome of check_objects.
struct checked_objects {
    std::uint64_t objects = 0;
    std::uint64_t bytes = 0;
    std::vector<error> damaged;
    std::vector<std::string> missing; // that a backup needs
};
// Reads every object of the repository and of its areas, and checks its checksums and names. Nothing is
// restored.
[[nodiscard]] result<checked_objects> check_objects(object_store& store,
                                                    const progress_function& progress = {});

// The objects that a backup names.
[[nodiscard]] std::vector<std::string> objects_of(const backup_manifest& manifest);

} // namespace weft
