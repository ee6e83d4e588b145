#pragma once
#include "recovery/archive/repository.hpp"
#include "replica/state/start_marks.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

class archive_reader;
class engine_port;

// Replica ids of which an archive has another branch than a member. For each one, a counter up to which both
// are known to be equal.
using found_forks = std::map<replica_id, std::uint64_t>;

// A member says that its branch of one area stays.
struct timeline_claim {
    struct void_run {
        replica_id origin{};
        std::uint64_t common = 0; // the operations up to here are not void
        run_hash hash{};
    };

    std::string member;
    time_mark state;
    std::vector<void_run> verdicts; // that its state has
    found_forks without_verdict;
    std::map<replica_id, std::vector<start_mark>> own = {}; // its replica ids
    replica_id self{};                                      // the current one
};
// On the loop.
[[nodiscard]] timeline_claim claim_of(engine_port& area, found_forks without_verdict = {});

// Adds the member's own replica ids of which a backup of the current timeline has another branch. That
// needs no runs: such a backup covers the dot of one of the member's start marks, and lacks the mark.
[[nodiscard]] result<void> find_forks_in_backups(archive_reader& archive,
                                                 const timeline_claim& claim, found_forks& out);

// Begins a timeline in the area's repository, unless that knows these forks, or has nothing behind them.
// Gives its number; 0 if none was begun. Blocks, as the store's calls do.
[[nodiscard]] result<std::uint64_t> begin_timeline(object_store& store,
                                                   const timeline_claim& claim);

// Before a backup: begins a timeline for the member's verdicts, and if the member `decides`, for `backups` of
// another branch. Then `into` reads the current timeline.
[[nodiscard]] result<void> follow_member(repository& into, timeline_claim claim,
                                         const std::vector<listed_backup>& backups, bool decides);

// Whether the area's state notes a settled fork that a state with the vector `saved` does not know of. The
// archive may have runs of the side that gave way, so a restore has to begin behind them. On the loop.
[[nodiscard]] bool has_healed_since(engine_port& area, const version_vector& saved);

} // namespace weft
