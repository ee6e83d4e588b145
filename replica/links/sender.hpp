#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/snapshots.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/heartbeats.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/event.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

namespace weft {

// Owns `session::sending`. Decides which runs go to a peer next. There is no queue: a peer is a cursor into
// the log.
//
// With sync policy `commit` own runs are sent only when they are durable. Runs that spend rights wait for
// that under every policy, and so does all that a device gets. A device gives only its own runs.
class sender {
public:
    sender(const engine_options& options, step_context& step, const member_formats& formats,
           own_ids& ids, durability& durability, history& history, const snapshots& snapshots,
           membership& membership, sessions& sessions, const forks& forks, heartbeats& heartbeats);

    // The peer says what it wants on this link.
    void on_interest(session& s, const interest_message& incoming);
    // Sends what the peer lacks, as far as the link has room.
    void pump(session& s);
    // Runs that `pump` asked the log for.
    void on_log_read(const log_read& read);
    // The newest runs stay in memory whoever has them; older ones only for open sessions that have yet to
    // send them. Runs before `logged` can be read from the log.
    void trim_tail(log_index logged);

private:
    [[nodiscard]] bool gives(replica_id origin) const;
    [[nodiscard]] bool log_reaches(const session& s) const;
    [[nodiscard]] log_index first_lacked(const session& s) const;
    [[nodiscard]] bool add_if_wanted(session& s, const logged_run& run, runs_message& batch,
                                     std::size_t& batch_bytes);
    void send_runs(session& s, runs_message& batch, std::uint64_t changes);

    const engine_options& options_;
    step_context& step_;
    const member_formats& formats_;
    own_ids& ids_;
    durability& durability_;
    history& history_;
    const snapshots& snapshots_;
    membership& membership_;
    sessions& sessions_;
    const forks& forks_;
    heartbeats& heartbeats_;
};

} // namespace weft
