#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/acks.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/holders.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/event.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

namespace weft {

// Owns nothing. Gives the history the runs that links and bundles bring, and acts on what becomes of each
// run.
class receiver {
public:
    receiver(const engine_options& options, step_context& step, const own_ids& ids,
             durability& durability, history& history, const membership& membership,
             sessions& sessions, holders& holders, session_teardown& session_teardown, acks& acks,
             forks& forks);

    void on_runs(session& s, const runs_message& runs);
    // Runs that no link brought: replica/types/bundle.hpp.
    void on_brought(const brought_runs& brought);
    void retry_held_back();
    // The part of that change which waits here is applied: part_gate.
    void take_part(std::uint64_t number) {
        history_.parts().let_through(number, [this] { retry_held_back(); });
    }
    void tick() {
        if (history_.retries()) retry_held_back();
    }
    [[nodiscard]] instant due() const { return history_.retries() ? step_.now : instant::never(); }

private:
    [[nodiscard]] bool on_refused_run(session& s, replica_id origin_id, const error& why);
    void notify_clock_ahead(replica_id whose);

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    durability& durability_;
    history& history_;
    const membership& membership_;
    sessions& sessions_;
    holders& holders_;
    session_teardown& teardown_;
    acks& acks_;
    forks& forks_;
};

} // namespace weft
