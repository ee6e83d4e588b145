#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/state_transfer.hpp"
#include "replica/links/acks.hpp"
#include "replica/links/differences_in.hpp"
#include "replica/links/digests.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/receiver.hpp"
#include "replica/links/sessions.hpp"
#include "replica/links/state_giver.hpp"
#include "replica/step/step_context.hpp"

#include <optional>

namespace weft {

// Owns the taking side of `session::state`. Decides from which peer a state is fetched.
class state_exchange {
public:
    state_exchange(step_context& step, const durability& durability, const history& history,
                   state_transfer& transfer, sessions& sessions, interests& interests,
                   digests& digests, acks& acks, const forks& forks, receiver& receiver,
                   session_teardown& teardown, differences_in& differences_in, state_giver& giver);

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

private:
    void join_what_came();
    [[nodiscard]] session* state_source();
    [[nodiscard]] bool state_is_needless(replica_id from) const;

    step_context& step_;
    const durability& durability_;
    const history& history_;
    state_transfer& transfer_;
    sessions& sessions_;
    interests& interests_;
    digests& digests_;
    acks& acks_;
    const forks& forks_;
    receiver& receiver_;
    session_teardown& teardown_;
    differences_in& differences_in_;
    state_giver& giver_;
};

} // namespace weft
