#pragma once
#include "recovery/archive/revert_history.hpp"
#include "replica/history/undo_plan.hpp"

namespace weft {

class engine_port;

// Decides what a revert does to a key, with all its types and its expiry.
struct revert_planner {
    const keyspace& then;  // as it shall look
    const keyspace& begun; // what was written after this state stays
    const version_vector& begun_at;
    const revert_history& earlier;
    const conflict_index& rules;
    const past_reader& past;
    std::int64_t started_ms;
    bool undoes; // one change
    bool only_deleted;

    void plan(const std::string& key, const keyspace& now, undo_plan& out) const;
    // The steps as they were when the revert began. What a later write has replaced since is not impossible.
    void preview(const std::string& key, engine_port& area, undo_plan& out) const;
};

} // namespace weft
