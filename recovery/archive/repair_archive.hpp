#pragma once
#include "base/env.hpp"
#include "recovery/archive/rebuild.hpp"
#include "recovery/archive/repository.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace weft {

// How runs come back that a repository lost: who notices puts a request there; members that archive look for
// requests, and copy what their logs still have.

struct missing_runs { // of one origin, op counters [first, end)
    replica_id origin{};
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    std::string area = {};

    auto operator<=>(const missing_runs&) const = default;
};
[[nodiscard]] std::string to_string(const missing_runs& which);

// Runs that marks or backups name, and that are not there.
struct archive_holes {
    std::vector<missing_runs> missing;
    // These never came there: a member got their result as a state, or had to cut its log. A backup has that
    // result, or no mark needs it. So only the moments in between cannot be restored.
    std::vector<missing_runs> gaps;
};
// Of the one repository in `store`, which `archive` reads.
[[nodiscard]] result<archive_holes> holes_in(archive_reader& archive, object_store& store);
// Of all areas.
[[nodiscard]] result<archive_holes> find_holes(object_store& store);
[[nodiscard]] result<std::vector<missing_runs>> find_missing_runs(object_store& store);

// A member says that its log never had these runs for the repository in `store`, or expiry that it takes
// them.
[[nodiscard]] result<void> note_gaps(object_store& store, const std::vector<missing_runs>& which);

struct archive_repair {
    std::size_t found = 0; // gaps
    std::vector<missing_runs> left;
};
// Asks the members for what is missing, and waits for it up to `wait_ms`.
[[nodiscard]] result<archive_repair> repair_archive(object_store& store, time_source& time,
                                                    random_source& random,
                                                    const progress_function& progress = {},
                                                    std::int64_t wait_ms = 60'000);

// Only asks, and does not wait. Gives the request's name; whoever put it removes it.
[[nodiscard]] result<std::string> request_runs(object_store& store, random_source& random,
                                               const std::vector<missing_runs>& which);

// The same for a member, which has one request at most. Without runs it only removes that.
[[nodiscard]] result<void> replace_request(object_store& store, const std::string& member,
                                           const std::vector<missing_runs>& which);

// For members: what is asked for, and is still missing.
[[nodiscard]] result<std::vector<missing_runs>> requested_runs(object_store& store);

} // namespace weft
