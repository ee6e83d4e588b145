#pragma once
#include "recovery/archive/revert_history.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/copy_notes.hpp"

namespace weft {

class engine_port;

// Decides what a revert does to a key, with all its types and its expiry.
struct revert_planner {
    const keyspace& then; // as it shall look
    const copy_index& then_copies;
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

    // Concurrent copies that both stood then would come back as one, of twice the content.
    void refuse_doubled(const std::string& key, std::size_t first_step, undo_plan& out) const;
};

} // namespace weft
