#pragma once
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/run_order.hpp"
#include "recovery/archive/timeline_claim.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>

namespace weft {

// What an archive has of one area, or of the common one, for a member to compare with what it has itself.
struct archive_survey {
    archive_holes holes;
    version_vector restorable; // the latest state that can be restored
    version_vector newest;     // of each origin, also behind a hole
    // The area_hash of a member that has just what the archive has; empty if no mark says it.
    std::set<std::uint64_t> hashes;
    version_vector newest_state; // of the newest full backup
    std::uint64_t timeline = 1;  // the number of the current one
    found_forks forks;           // the archive's timeline is another branch than the member's
    bool has_open_fork = false;  // the archive has two branches, and no note says which one stays
    // With forks: the members whose newest mark is on the archive's branch.
    std::set<std::string> on_its_branch;
    std::string ended; // what only an ended timeline has, for people; empty if there is nothing
    // Whose the origins are of which the archive has more than the member.
    std::map<replica_id, std::string> members;
    // Reads the area's runs, for as long as `whole` lives. Empty if the area has no repository.
    past::run_source runs;
};

// `archived` is what the member takes the archive to have, and `claim` what it has itself; nothing if the
// area is closed. `doubted` are the forks that it knows of. Blocks, as the store's calls do.
[[nodiscard]] result<archive_survey> survey_archive(object_store& whole, const std::string& area,
                                                    const version_vector& archived,
                                                    const std::optional<timeline_claim>& claim,
                                                    const found_forks& doubted);

} // namespace weft
