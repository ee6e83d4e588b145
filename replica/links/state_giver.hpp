#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/snapshots.hpp"
#include "replica/links/differences_out.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <optional>

namespace weft {

// Owns the giving side of `session::state`. Decides which peer gets a snapshot of ours, or a difference.
class state_giver {
public:
    state_giver(const engine_options& options, step_context& step, own_ids& ids,
                const durability& durability, const history& history, snapshots& snapshots,
                sessions& sessions, const forks& forks, differences_out& differences_out);

    void on_request(session& s, const state_request& asked);
    // Reads the next piece of the snapshot that the peer asked for.
    void serve(session& s);
    void on_read(const state_read& read);

    // Takes what the taker of a difference says. After an error the session must be closed.
    [[nodiscard]] result<void> on_difference(session& s, const difference_message& said);
    // Call it before the session sends runs.
    void serve_difference(session& s);
    void drop_old_differences() { differences_out_.drop_old(); }

    // Our floor rose after our Hello, so the peer does not know that our log no longer reaches it. (A peer
    // that was below the floor of our Hello fetches our state already.)
    [[nodiscard]] bool left_behind(const session& s) const;

private:
    [[nodiscard]] bool refuses_state(session& s);
    [[nodiscard]] bool has_snapshot_for(const session& s) const;
    [[nodiscard]] std::optional<error> no_state_for(const session& s) const;

    const engine_options& options_;
    step_context& step_;
    own_ids& ids_;
    const durability& durability_;
    const history& history_;
    snapshots& snapshots_;
    sessions& sessions_;
    const forks& forks_;
    differences_out& differences_out_;
};

} // namespace weft
