#pragma once
#include "base/env.hpp"
#include "recovery/archive/rebuild.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What an entry of a verification is about.
enum class verified_kind : std::uint8_t {
    moment, // a backup, or the newest moment, which was restored in memory
    hole,   // runs that the archive has lost, so that some moments cannot be restored
    gap, // runs that no member had for the archive. A backup has their result, so they are no problem
    rules,   // a damaged note of conflict rules
    foreign, // a file that weft has not written. It is no problem, and is never deleted
};

// One entry of a verification.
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
    verified_kind kind = verified_kind::moment; // the others have only `name` and `problem`
};

// What to verify, and how.
struct verification_options {
    std::string name = {}; // of one backup, or "latest"; empty: all backups and the newest moment
    std::string area = {}; // only that area; empty: all
    store_options store = {};
    // Keys beyond so much memory are packed into temporary files. By default half of the memory that is left.
    std::optional<std::uint64_t> cache_bytes = {};
    // Called with the reason each time a call of the store failed and will be tried again.
    std::function<void(const std::string& why)> waits = {};
};

// Verifies the archive at `url`, as `weft backups verify` does. It is good if no entry has a `problem`. The
// moments come first: those of the common area, then those of each other one.
[[nodiscard]] result<std::vector<verified_moment>>
verify_archive(const std::string& url, const verification_options& options = {},
               const progress_function& progress = {});

// The same in an open store. For states that are larger than memory, give the `pages` of
// recovery/scratch_blocks.hpp.
[[nodiscard]] result<std::vector<verified_moment>>
verify_archive(object_store& store, time_source& time, const std::string& name,
               const progress_function& progress = {}, const paging& pages = {});

// The outcome of check_objects.
struct checked_objects {
    std::uint64_t objects = 0;
    std::uint64_t bytes = 0;
    std::vector<error> damaged;
    std::vector<std::string> missing; // that a backup needs
    std::vector<std::string> foreign; // files that weft has not written; they are no problem
};
// Reads every object of the repository and of its areas, and checks its checksums and names. Nothing is
// restored.
[[nodiscard]] result<checked_objects> check_objects(object_store& store,
                                                    const progress_function& progress = {});

// The objects that a backup names.
[[nodiscard]] std::vector<std::string> objects_of(const backup_manifest& manifest);

} // namespace weft
