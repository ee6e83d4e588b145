#pragma once
#include "replica/history/history.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/detours.hpp"
#include "replica/links/digests.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/step_context.hpp"

#include <functional>

namespace weft {

// Owns nothing. Ends sessions, and tells each part that kept something for the link.
class session_teardown {
public:
    session_teardown(step_context& step, clocks& clocks, const history& history,
                     membership& membership, peers& peers, sessions& sessions, detours& detours,
                     interests& interests, addresses& addresses, digests& digests);

    // Closes a session from this side. With `tell`, the peer learns why first.
    void drop(session_id id, const error& why, bool notifies_peer);
    // Closes every session that `chosen` is true of.
    void drop_those(const std::function<bool(const session&)>& chosen, const error& why,
                    bool notifies_peer);
    // Says nothing to the peers.
    void drop_all(const error& why);
    // Closes the sessions whose version vectors take most, until all fit into their budget.
    void keep_vectors_in_budget();
    // The link is gone.
    void forget(session_id id, const error& why);

private:
    void note_failed_program(peer_entry& entry, const error& why);

    step_context& step_;
    clocks& clocks_;
    const history& history_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    detours& detours_;
    interests& interests_;
    addresses& addresses_;
    digests& digests_;
};

} // namespace weft
