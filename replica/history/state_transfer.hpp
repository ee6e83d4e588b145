#pragma once
#include "replica/history/arbiter.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/incoming_state.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/snapshots.hpp"
#include "replica/state/read_gate.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/event.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscribers.hpp"

#include <functional>
#include <optional>
#include <string>

namespace weft {

// Owns the state of a peer on its way here, for a replica that lacks what no peer's log still has. From
// which peer the state comes is decided by state_exchange.
//
//   receiving    the peer's snapshot file comes piece by piece into a file of ours. Files do not change, so
//                a transfer can be resumed
//   joining      the file is verified, and joined with our state as that stood at one log index
//   writing      the joined state becomes our snapshot at that index
//   catching up  our log from that index on is applied to the joined state, which then takes the place of
//                ours
class state_transfer {
public:
    state_transfer(step_context& step, read_gate& readers, clocks& clocks, subscribers& subscribers,
                   const own_ids& ids, const durability& durability, arbiter& arbiter,
                   history& history, snapshots& snapshots);

    // A transfer was given up, and the peer on that link is at fault.
    struct blame {
        session_id callback{};
        error why;
    };

    // `staged` is what came to an earlier process.
    void start(const std::optional<staged_transfer>& staged) { staged_ = staged; }
    [[nodiscard]] const std::optional<incoming_state>& incoming() const { return incoming_; }

    // Discards the partial state of a peer whose log turns out to reach this replica after all.
    void drop_needless(const std::function<bool(replica_id)>& log_reaches);
    // Whether a peer may be asked for its state, or for the rest of it.
    [[nodiscard]] bool may_fetch() const;
    // Asks the peer on that link for its state. Bytes that came from the same replica before are kept.
    void fetch(session_id link, replica_id from, const std::string& member);
    // The same for a state that is to replace ours. Once it has come it waits in the phase `writing`, and no
    // snapshot is taken, until `end_replacing`. No other state may be beyond `receiving`.
    void fetch_instead(session_id link, replica_id from, const std::string& member);
    // False while the state is being read: call again.
    [[nodiscard]] bool end_replacing();
    // Goes on with a state that a difference has rebuilt. No other may be on its way.
    void take_difference(session_id link, transfer_ref what, const std::string& member,
                         std::shared_ptr<state_difference> found, bool replaces_log);
    // Whether a part of that replica's snapshot is here.
    [[nodiscard]] bool has_bytes_of(replica_id from) const {
        return incoming_ ? incoming_->what.from == from && incoming_->staged > 0
                         : staged_ && staged_->what.from == from;
    }
    void on_chunk(session_id link, const state_chunk& chunk);
    // The peer on that link refused its state, or cannot give it now.
    void on_refused(session_id link);
    // Throws away a state that is not being joined yet.
    void discard();
    void on_staging_failed(const staging_failed& failed);

    void join_when_ready();
    [[nodiscard]] std::optional<blame> on_joined(const state_joined& joined);
    // True if that was the snapshot of the joined state, and it failed.
    [[nodiscard]] bool fails_with(const snapshot_written& written);
    [[nodiscard]] std::optional<blame> on_log_read(const log_read& read);
    // Applies some of our log to the joined state.
    [[nodiscard]] std::optional<blame> catch_up();
    // Once the joined state has caught up, it becomes ours. True if it did.
    [[nodiscard]] bool stand_on_joined();
    [[nodiscard]] instant due() const;

private:
    void report_unhashed(const incoming_state& done);
    void give_up(const error& why);
    [[nodiscard]] std::optional<blame> refuse(const error& why);
    [[nodiscard]] bool catches_up() const;
    [[nodiscard]] bool screens_losses();
    [[nodiscard]] result<void> take_next(const shared_bytes& run);

    step_context& step_;
    read_gate& readers_;
    clocks& clocks_;
    subscribers& subscribers_;
    const own_ids& ids_;
    const durability& durability_;
    arbiter& arbiter_;
    history& history_;
    snapshots& snapshots_;

    std::optional<incoming_state> incoming_;
    std::optional<staged_transfer> staged_;
    // The wait after failures at this replica. It doubles with each failure in a row.
    instant not_before_;
    unsigned failures_ = 0;
};

} // namespace weft
