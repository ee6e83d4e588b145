#pragma once
#include "replica/history/history.hpp"
#include "replica/links/heartbeats.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/lags.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/links/state_giver.hpp"
#include "replica/step/step_context.hpp"

#include <optional>

namespace weft {

// Owns `session::doubted`. Decides how long a peer may be silent, or take nothing, before its session ends.
// Gives heartbeats, lags and repairs their turns on each link.
class watchdog {
public:
    watchdog(const engine_options& options, step_context& step, history& history,
             sessions& sessions, interests& interests, session_teardown& session_teardown,
             lags& lags, heartbeats& heartbeats, const state_giver& giver);

    void tick();
    [[nodiscard]] instant due() const;

private:
    [[nodiscard]] instant doubted_from(const session& s) const;
    [[nodiscard]] std::optional<error> why_lost(session& s) const;

    const engine_options& options_;
    step_context& step_;
    history& history_;
    sessions& sessions_;
    interests& interests_;
    session_teardown& teardown_;
    lags& lags_;
    heartbeats& heartbeats_;
    const state_giver& giver_;
};

} // namespace weft
