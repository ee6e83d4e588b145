#pragma once
#include "base/env.hpp"
#include "replica/state/digest_ranges.hpp"
#include "replica/state/state_image.hpp"
#include "replica/types/status.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace weft {

using comparison_callback = std::function<void(result<comparison>)>;

// One side of a check. It holds a copy of the state, which is advanced to the version vector at which both
// sides compare, and the results found there. docs/internals/protocol.md, "Check".
struct state_check {
    std::uint64_t number = 0; // chosen by the side that began the check
    bool began = false;       // this side began the check
    instant deadline;
    std::vector<comparison_callback> whose;

    state_image copy;
    job_pager pager;                     // of `copy`
    log_index cursor{};                  // of our log: the run that comes next for the copy
    bool reading = false;                // a read_log is under way
    std::optional<version_vector> point; // the common one, once the other's vector is known
    std::uint64_t point_hash = 0;
    std::size_t behind = 0; // of how many origins the copy lacks something up to `point`

    std::unique_ptr<digest_count> counting;
    std::vector<range_digest> parts; // of the whole copy
    std::optional<check_digest> ours;
    std::optional<check_digest> theirs;
    bool differs = false;            // the two digests differ; the sides now find out where
    std::vector<range_digest> asked; // the peer's ranges, for which ours are being counted
    unsigned narrowing_steps = 0;

    // Sets `point` to the join of the copy's vector and `theirs_applied`. Returns what the copy lacks up to
    // there.
    std::vector<version_vector::entry> meet(const version_vector& theirs_applied);
    [[nodiscard]] bool there() const { return point && behind == 0; }
    // Applies the run at `cursor` to the copy, unless the run is beyond `point`. Advances `cursor`.
    [[nodiscard]] result<void> take(const shared_bytes& run);
};

} // namespace weft
