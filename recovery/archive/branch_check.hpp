#pragma once
#include "recovery/archive/run_index.hpp"
#include "recovery/archive/run_tree.hpp"
#include "recovery/archive/timeline_claim.hpp"

#include <map>
#include <span>
#include <vector>

namespace weft {

// Finds out whether a log is on the branch that a repository has. A pack's name has the hash of its last
// run, and a run's hash covers all runs before it. So names decide, except where the log ends inside a pack.
class branch_check {
public:
    // A run of the log that a pack has to have.
    struct doubt {
        pack_name pack;
        run_end run;
        std::uint64_t common = 0; // as in found_forks, if the pack lacks it
    };

    branch_check() = default;
    // The log must have the runs `required`, too, if it gets that far. It is compared only from `after` on.
    branch_check(run_index packs, std::span<const origin_state> required,
                 std::span<const origin_state> after);

    // Takes the log's runs, in their order.
    void compare(const shared_bytes& run, replica_id origin, std::uint64_t first,
                 std::uint64_t end);
    [[nodiscard]] bool has_doubts() const { return !inside_.empty(); }
    [[nodiscard]] std::vector<doubt> take_doubts();
    void add(const found_forks& found) { forks_.insert(found.begin(), found.end()); }
    [[nodiscard]] const found_forks& forks() const { return forks_; }

private:
    struct run_inside {
        pack_name pack;
        shared_bytes run;
    };

    [[nodiscard]] std::uint64_t common_before(const pack_name& pack) const;

    run_index packs_; // a single run stands here as a pack without operations
    version_vector after_;
    version_vector equal_;
    std::map<replica_id, run_inside> inside_;
    found_forks forks_;
};

// Reads the packs. Blocks, as the store's calls do.
[[nodiscard]] result<found_forks> settle_doubts(object_store& store,
                                                std::span<const branch_check::doubt> doubts);

} // namespace weft
