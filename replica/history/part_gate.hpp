#pragma once
#include "replica/state/change_codec.hpp"
#include "replica/step/step_context.hpp"

#include <set>

namespace weft {

// Holds up a run that is one part of a change in several areas, until the other parts can be applied, too.
// Whoever drives the cores of all areas decides when that is: areas/joint_changes.hpp.
class part_gate {
public:
    // Without this call every run passes.
    void close() { closed_ = true; }

    // Asked when all causes of the run are here. The first refusal of a run is told as `part_ready`.
    [[nodiscard]] bool passes(step_context& step, const run_header& run) {
        if (!run.joint || !closed_ || run.joint->number == passing_) return true;
        if (reported_.insert(run.joint->number).second)
            step.ask(part_ready{*run.joint, {run.origin, run.end - 1}});
        return false;
    }

    // The parts of that change pass while `take` runs.
    template <class Take>
    void let_through(std::uint64_t number, Take take) {
        passing_ = number;
        take();
        passing_ = 0;
        reported_.erase(number);
    }

private:
    bool closed_ = false;
    std::uint64_t passing_ = 0;
    std::set<std::uint64_t> reported_;
};

} // namespace weft
