#pragma once
#include "replica/history/history.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/digests.hpp"
#include "replica/links/format_exchange.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"

namespace weft {

// Owns `session::beats`. Decides how often a link gets a heartbeat and what a heartbeat says. Takes the
// heartbeats of peers.
class heartbeats {
public:
    heartbeats(const engine_options& options, const step_context& step, clocks& clocks,
               const member_formats& formats, const history& history, sessions& sessions,
               addresses& addresses, digests& digests, format_exchange& format_exchange);

    // A ping, or with `pong` the answer to one.
    void send(session& s, std::uint64_t pong);
    // Sends a ping if one is due.
    void tick(session& s);
    void on_heartbeat(session& s, const heartbeat_message& beat);

private:
    void plan_keep_alive(session& s) const;
    [[nodiscard]] std::size_t links_for_pace(const session& s) const;

    const engine_options& options_;
    const step_context& step_;
    clocks& clocks_;
    const member_formats& formats_;
    const history& history_;
    sessions& sessions_;
    addresses& addresses_;
    digests& digests_;
    format_exchange& format_exchange_;
};

} // namespace weft
