#pragma once
#include "replica/links/device_account.hpp"
#include "replica/links/device_intake.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/handshake.hpp"
#include "replica/links/holder_roll_call.hpp"
#include "replica/links/sender.hpp"
#include "replica/links/state_giver.hpp"
#include "replica/state/fork_notes.hpp"

#include <deque>
#include <map>
#include <set>

namespace weft {

// Owns the sessions that a member has with devices in one area.
//
// They lie in a table of their own, with budgets of their own, and have no entry in the peer table. So no
// other part of the core sees them: nothing that a device says counts for acknowledgements, for the log that
// is kept, for forks of this replica, or for whom it asks. Every message passes device_gate.hpp first.
class device_sessions {
public:
    device_sessions(const engine_options& options, step_context& step,
                    const member_formats& formats, own_ids& ids, durability& durability,
                    history& history, snapshots& snapshots, membership& membership, peers& peers,
                    sessions& of_members, detours& detours, expiry& expiry, forks& forks,
                    heartbeats& heartbeats, const handshake& handshake);

    [[nodiscard]] sessions& table() { return table_; }
    [[nodiscard]] const sessions& table() const { return table_; }

    // Before the event of each step: ends all sessions if this replica has taken a new id.
    void begin_step();
    // not_held, with the remedy, if the vectors of so many more sessions would not fit the budget.
    [[nodiscard]] result<void> check_room(std::size_t more);
    void on_link_up(const link_up& up);
    // These are for sessions of `table`.
    void on_event_of(session_id id);
    void on_received(const received& got);
    void on_log_read(const log_read& read);
    void on_state_read(const state_read& read);
    void on_compared(const compare_log& asked, std::vector<finding> findings,
                     version_vector stamps);
    void forget(session_id id);
    // Applies runs of devices. It comes early in a step, so that members get them in the same step.
    void take_runs();
    // Sends what devices lack. It visits all sessions only if the area has grown.
    void tick();
    [[nodiscard]] instant due() const;
    void close();

    // Whether a device is fetching that snapshot, which is then kept for a while.
    [[nodiscard]] bool is_fetched(log_index snapshot) const;
    // Whether a device waits to hear what the other holders have, so that they need channels.
    [[nodiscard]] bool wants_holders() const { return roll_call_.is_under_way(); }
    // Whether something is on its way to a device.
    [[nodiscard]] bool is_busy() const;
    // Whether a linked device waits here. It would open a closed area again at once.
    [[nodiscard]] bool has_waiting() const;
    void check_invariants() const;

private:
    // How far the area has come, as devices may know it.
    struct standing {
        log_index end{};
        log_index durable_end{};
        std::size_t snapshots = 0;
        std::shared_ptr<const acked_vectors> vectors;
        bool operator==(const standing&) const = default;
    };

    [[nodiscard]] bool must_wait(session& s, const message& what);
    [[nodiscard]] result<void> deliver(session& s, const message& what);
    [[nodiscard]] result<void> on_hello(session& s, const hello_message& hello);
    void on_ack(session& s, const ack_message& ack);
    void on_heartbeat(session& s, const heartbeat_message& beat);
    [[nodiscard]] result<void> on_fork(session& s, const fork_message& said);
    void on_state_request(session& s, const state_request& asked);
    void stop_for_fork(session& s);
    void tell_of_forks(session& s, const std::vector<replica_id>& origins);
    void note_what_is_lacked(session& s);
    void check_level(session& s);
    void check_for_reused_dots(session& s);
    void check_for_doubles(session& s);
    void await_backlog(const session& s);
    void look_at(session& s, bool acknowledges);
    [[nodiscard]] bool is_busy(const session& s) const;
    [[nodiscard]] bool is_settled(const session& s) const;
    void keep_within_budget();
    void drop(session_id id);
    void refuse(session& s, const error& why);

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    durability& durability_;
    history& history_;
    const snapshots& snapshots_;
    expiry& expiry_;
    const forks& forks_;
    heartbeats& heartbeats_;
    const handshake& handshake_;

    sessions table_;
    sender sender_;
    differences_out differences_;
    state_giver giver_;
    device_intake intake_;
    holder_roll_call roll_call_;

    replica_id greeted_as_;
    std::map<session_id, std::deque<message>> held_; // behind a request that has to wait
    std::optional<session_id> only_; // the event of this step concerns that session alone
    std::set<session_id> active_;    // at least the sessions that are not settled
    rewritten_ids rewritten_;
    std::map<session_id, version_vector> kept_by_writers_; // their own lost changes
    standing looked_at_;
    instant next_look_ = instant::never();
    instant next_acks_ = instant::never();
    // When a snapshot was last taken for a device, and where the log ended then.
    std::optional<std::pair<instant, log_index>> forced_;
    std::map<log_index, std::uint64_t> first_served_; // snapshots, with history::logged_bytes then
};

} // namespace weft
