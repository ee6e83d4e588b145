#pragma once
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <set>
#include <string>

namespace weft {

// Owns `session::lag` and `peer_entry::lag`. Measures how far each peer is behind this replica, and what goes
// over the peer's link. Decides when a lag is reported.
class lags {
public:
    lags(const engine_options& options, step_context& step, const own_ids& ids,
         const history& history, const membership& membership, peers& peers, sessions& sessions);

    // For how long a peer has lacked something. A peer that is away or silent counts as behind at least since
    // it was last heard. For a peer without a link, another member may confirm that it has this replica's
    // changes; then the lag counts from that confirmation.
    [[nodiscard]] std::int64_t lag_ms(const peer_entry& p, instant now) const;
    // For how long the peer has lacked something, by its acknowledgements.
    [[nodiscard]] std::int64_t lag_ms(const session& s, instant now) const;
    // The way to a peer without a link, if its lag cannot be measured from here. Then the peer has the level
    // of that way, and lag_ms is the bound of that level.
    [[nodiscard]] const member_way* unmeasured_way(const peer_entry& p, instant now) const;
    // Whether the peer has stopped cleanly while its lag could not be measured. Then it has no lag.
    [[nodiscard]] bool stopped_afar(const peer_entry& p) const {
        return !p.session && p.lag.relayed > std::max(p.heard, p.lag.vouched) &&
               peers_.reach.has_stopped(p.name);
    }
    // Notes since when there has been something here that the peer did not acknowledge.
    void probe(session& s);
    // The peer on that link says what a member without a link has.
    void hear_of_unlinked(session_id from, const relay_message::confirmation& one);
    // In the common area: the longest lag of each linked peer in any other area, by name. Samples and events
    // include it.
    void follow_areas(std::map<std::string, std::int64_t> lags_ms) {
        area_lags_ms_ = std::move(lags_ms);
    }
    // Takes a sample of each peer once a second.
    void tick();

private:
    void ask_about_unlinked(peer_entry& p, std::set<session_id>& asked);
    void judge_lag(peer_entry& p, std::int64_t lag);

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    const history& history_;
    const membership& membership_;
    peers& peers_;
    sessions& sessions_;
    std::map<std::string, std::int64_t> area_lags_ms_;
};

} // namespace weft
