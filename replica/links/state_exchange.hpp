#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/snapshots.hpp"
#include "replica/history/state_transfer.hpp"
#include "replica/links/acks.hpp"
#include "replica/links/differences_in.hpp"
#include "replica/links/differences_out.hpp"
#include "replica/links/digests.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/old_members.hpp"
#include "replica/links/receiver.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <optional>

namespace weft {

// Owns `session::state`: the side of a state transfer that is about links. Decides from which peer a state is
// fetched, and which peer gets a snapshot of ours.
class state_exchange {
public:
    state_exchange(const replica_options& options, step_context& step, own_ids& ids,
                   const durability& durability, const history& history, snapshots& snapshots,
                   state_transfer& transfer, sessions& sessions, interests& interests,
                   digests& digests, acks& acks, const forks& forks, old_members& old_members,
                   receiver& receiver, session_teardown& teardown, differences_in& differences_in,
                   differences_out& differences_out);

    // Asks a peer for its state, if no log reaches this replica any more.
    void want_state();
    // The peer refused its state, or cannot give it now. Others may.
    void on_refused(session& s, std::int64_t for_ms);
    // If a peer is at fault for a transfer that failed, it is not asked for a while.
    void blame(const std::optional<state_transfer::blame>& fault);
    // Goes on with a state that came whole, and with differences.
    void tick();

    // It may close the session.
    void on_difference(session& s, const difference_message& said);
    void on_request(session& s, const state_request& asked);
    // Reads the next piece of the snapshot that the peer asked for.
    void serve(session& s);
    void on_read(const state_read& read);
    // Our floor rose after our Hello, so the peer does not know that our log no longer reaches it. (A peer
    // that was below the floor of our Hello fetches our state already.)
    [[nodiscard]] bool left_behind(const session& s) const;

private:
    void join_what_came();
    [[nodiscard]] bool refuses_state(session& s);
    [[nodiscard]] session* state_source();
    [[nodiscard]] bool state_is_needless(replica_id from) const;
    [[nodiscard]] bool has_snapshot_for(const session& s) const;
    [[nodiscard]] std::optional<error> no_state_for(const session& s) const;

    const replica_options& options_;
    step_context& step_;
    own_ids& ids_;
    const durability& durability_;
    const history& history_;
    snapshots& snapshots_;
    state_transfer& transfer_;
    sessions& sessions_;
    interests& interests_;
    digests& digests_;
    acks& acks_;
    const forks& forks_;
    old_members& old_members_;
    receiver& receiver_;
    session_teardown& teardown_;
    differences_in& differences_in_;
    differences_out& differences_out_;
};

} // namespace weft
