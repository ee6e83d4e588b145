#pragma once
#include "replica/links/inbox.hpp"
#include "replica/links/poll_callers.hpp"

namespace weft {

// Owns `session::detour`, and speaks over detours: docs/internals/protocol.md, "Detours".
//
// Such a session has an ordinary Hello, checks, questions about forks, and the state for a reset. It carries
// no runs, because those come over the links anyway. It has no entry in the peer table, and is silent unless
// it is asked: the links that carry it are watched, and any break closes it.
class detour_sessions {
public:
    detour_sessions(const engine_options& options, step_context& step, const own_ids& ids,
                    durability& durability, const history& history, membership& membership,
                    sessions& sessions, detours& detours, session_teardown& teardown, lags& lags,
                    forks& forks, state_giver& giver, const removals& removals,
                    const handshake& handshake, inbox& inbox, poll_callers& callers)
        : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
          membership_(membership), sessions_(sessions), detours_(detours), teardown_(teardown),
          lags_(lags), forks_(forks), giver_(giver), removals_(removals), handshake_(handshake),
          inbox_(inbox), callers_(callers) {}

    void on_link_up(const link_up& up);
    void on_received(const received& got);

    // Whether there is no detour, and none is wanted. Then a step costs nothing here.
    [[nodiscard]] bool is_idle() const {
        return sessions_.detours().empty() && detours_.empty() && callers_.empty();
    }
    // After all parts that need detours.
    void tick();
    [[nodiscard]] instant due() const;

private:
    void greet(session& s);
    [[nodiscard]] result<void> check_hello(const session& s, const hello_message& hello) const;
    void on_hello(session& s, const hello_message& hello);
    void on_heartbeat(session& s, const heartbeat_message& beat);
    void send_ack(session& s);
    [[nodiscard]] instant ack_due(const session& s) const;
    void serve(session& s);

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    durability& durability_;
    const history& history_;
    membership& membership_;
    sessions& sessions_;
    detours& detours_;
    session_teardown& teardown_;
    lags& lags_;
    forks& forks_;
    state_giver& giver_;
    const removals& removals_;
    const handshake& handshake_;
    inbox& inbox_;
    poll_callers& callers_;
};

} // namespace weft
