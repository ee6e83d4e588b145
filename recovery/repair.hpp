#pragma once
#include "base/env.hpp"
#include "clock/version_vector.hpp"
#include "replica/types/options.hpp"

#include <string>
#include <vector>

namespace weft {

// What a repair found in a directory, and what it did there.
struct repair_report {
    // Operations [first, end) of one origin that were here, but are in no intact snapshot or run.
    struct gap {
        replica_id origin{};
        std::uint64_t first = 0;
        std::uint64_t end = 0; // as far as is known
        bool own = false;      // if false, their origin has them, if it still exists
    };

    bool needed = false;            // else the directory opens as it is, and nothing was changed
    std::vector<std::string> found; // each: file, offset, what is wrong
    std::vector<std::string> aside; // the files put aside, by the names that they have now
    version_vector kept;            // the operations that were saved
    std::vector<gap> gaps;
    bool end_known = true; // else there may have been more own operations than `gaps` says
    // Runs recovered from segments that an earlier repair put aside. Their causes have arrived since.
    std::vector<gap> regained;
    // The same findings for the areas beside the common one, as lines for people.
    std::vector<std::string> of_areas;
};

// One line each, for people.
[[nodiscard]] std::vector<std::string> describe(const repair_report& report);

// Makes a damaged directory open again. The newest good snapshot and every intact run that continues it
// become a new snapshot, followed by an empty log. The segments and the damaged files are put aside, under
// names that no start reads. The next start takes a new replica id, and gets the rest from peers, as far as
// they have it. Blocks. After a crash on the way the directory does not open, and can be repaired again.
//
// A second repair of a directory that opens may recover more. Peers may have filled the gap before intact
// runs that were put aside; such runs are appended to the log. That requires a clean stop.
//
// The areas follow: recovery/repair_areas.hpp.
//
//   dry_run  says what it would do
//   errors   locked. wrong_cluster: nothing there is of `options.cluster`. incompatible: a newer release
//            wrote it. io_failed, disk_full: the disk's
[[nodiscard]] result<repair_report> repair_replica(env environment, const replica_options& options,
                                                   bool dry_run = false);

// Renames a file so that nothing reads it any more, durably; gives the name that it is stored under.
[[nodiscard]] result<std::string> put_aside(disk& files, const std::string& name);

} // namespace weft
