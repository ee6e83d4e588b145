#pragma once
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/run_order.hpp"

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
    std::vector<image_origin> newest_state; // the origins of the newest full backup
    // Whose the origins are of which the archive has more than the member.
    std::map<replica_id, std::string> members;
    // Reads the area's runs, for as long as `whole` lives. Empty if the area has no repository.
    past::run_source runs;
};

// `archived` is what the member takes the archive to have, and `applied` what it has itself; nothing if the
// area is closed. Blocks, as the store's calls do.
[[nodiscard]] result<archive_survey> survey_archive(object_store& whole, const std::string& area,
                                                    const version_vector& archived,
                                                    const std::optional<version_vector>& applied);

} // namespace weft
