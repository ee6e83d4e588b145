#pragma once
#include "recovery/archive/repository_format.hpp"
#include "recovery/stores/object_store.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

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
};
// On the loop.
[[nodiscard]] timeline_claim claim_of(engine_port& area, found_forks without_verdict = {});

// Begins a timeline in the area's repository, unless that knows these forks, or has nothing behind them.
// Gives its number; 0 if none was begun. Blocks, as the store's calls do.
[[nodiscard]] result<std::uint64_t> begin_timeline(object_store& store,
                                                   const timeline_claim& claim);

// Whether the area's state notes a settled fork that a state with the vector `saved` does not know of. The
// archive may have runs of the side that gave way, so a restore has to begin behind them. On the loop.
[[nodiscard]] bool has_healed_since(engine_port& area, const version_vector& saved);

} // namespace weft
