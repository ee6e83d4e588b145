#pragma once
#include "replica/cluster/level_keeper.hpp"
#include "replica/parts.hpp"
#include "replica/step/event.hpp"

#include <optional>
#include <vector>

namespace weft {

// Owns the parts that make one replica's decisions (parts.hpp), and gives them their turns. No time of its
// own, no chance but its seed; one thread at a time. Its only I/O is on the blocks of packed keys. A failed
// read of one throws `unreadable_block`. The parts borrow each other, so a core must stay where it was made.
//
//   events   go in through `step`, with the time inside; effects come out, to be performed in order
//   calls    between two steps go to the part that they are for. What they ask for goes out with the next
//            step
class core {
public:
    core(engine_options options, std::uint64_t seed);
    core(const core&) = delete;
    core& operator=(const core&) = delete;

    basic_parts basics;
    history_parts data;
    link_parts links;
    relay_parts relayed;
    weft::level_keeper level_keeper;
    // A core has one of these two.
    std::optional<common_parts> common;
    std::optional<area_parts> area;

    // `start` ends the replay (history::load, history::replay), and says who the replica is. All that was
    // replayed is durable. All calls below come after `start`.
    struct disk_contents {
        log_index log_first{};
        version_vector log_floor; // of all runs before it
        std::vector<snapshot_info> snapshots;
        std::optional<staged_transfer> staged;
        bool has_id = false; // the replica id was on the disk, and is not drawn by this start
        bool is_unsent_only_here = false; // as in identity_store::store_last
    };
    void start(const replica_identity& who, disk_contents there, instant now);
    // Handles one event, and gives the effects to be performed. `spare` is empty; its space is used again.
    [[nodiscard]] std::vector<effect> step(const event& happened, std::vector<effect> spare = {});
    // When to call step with `woken` if nothing else happens.
    [[nodiscard]] instant deadline() const;
    // Asked after a call from outside of a step: whether a step has something to do.
    [[nodiscard]] bool wants_step() const {
        return basics.step.asks() ||
               (!data.history.own().is_sealed() && !data.durability.gathers());
    }
    // The bytes of changes that are not handed to the log yet, and of events that subscribers were not told
    // yet.
    [[nodiscard]] std::size_t unlogged_bytes() const {
        return data.history.own().run_bytes() + basics.step.waiting_bytes();
    }
    // Ends every wait: the replica closes.
    [[nodiscard]] std::vector<effect> close();
    // The same without touching the state, of which a block could not be read.
    [[nodiscard]] std::vector<effect> abandon(const error& why);

    // A local transaction, as in local_changes and history.
    using committed = open_change::made;
    [[nodiscard]] result<void> begin_change(std::uint64_t wall_ms) {
        return data.changes.begin(wall_ms);
    }
    [[nodiscard]] result<void> apply(operation&& op) { return data.changes.apply(std::move(op)); }
    [[nodiscard]] committed end_change(bool applied_later = false) {
        return data.history.end_change(applied_later);
    }
    void roll_back_change() { data.history.roll_back_change(); }

    // As in durability.
    [[nodiscard]] result<void> check(ack_level level) const;
    void wait(const committed& change, ack_level level, instant until,
              acknowledgements::callback done);
    // A sync of the log has ended: that of the loop, or that of a caller.
    void on_synced(log_index durable_end);

    // From now on these rules decide all conflicts of this area, also the old ones. No change may be open.
    void adopt_rules(rules fresh, std::uint64_t wall_ms);
    // In the common area: adopts the rules that the rule_keeper chooses.
    void follow_rules(std::uint64_t wall_ms);

    // As in subscribers and progress_watch.
    [[nodiscard]] result<subscription_id> subscribe(subscription_filter filter,
                                                    change_callback callback,
                                                    start_with first = start_with::changes);
    [[nodiscard]] result<subscription_id> subscribe_conflicts(conflict_callback callback);
    [[nodiscard]] subscription_id subscribe_progress(progress_callback callback);
    void unsubscribe(subscription_id id);
    void wait_for_peer(const awaited_peer& peer, peer_wait what, instant now, instant until,
                       progress_watch::callback done);
    void wait_for_linked(instant now, instant until, progress_watch::callback done);

    // The table that has that session: of devices, or else of members.
    [[nodiscard]] sessions& table_of(session_id id);
    // As in sessions, over both tables.
    [[nodiscard]] bool waits_for_room(session_id drained) const;
    // Answers compare_log, as forks::on_compared does.
    void on_compared(const compare_log& asked, std::vector<finding> findings,
                     version_vector stamps);
    // Of the sessions. It holds between two steps.
    void check_invariants() const;

    // In the common area: the number that start marks of this process hold (state/start_marks.hpp).
    [[nodiscard]] std::int64_t start_number() const { return start_number_; }

    // What most callers read.
    [[nodiscard]] const std::string& name() const { return basics.options.name; }
    // Whether this is the core of another area than the common one. Then the member's core has the list of
    // members and the links, and the sessions here run over channels in those links.
    [[nodiscard]] bool is_area() const { return area.has_value(); }
    [[nodiscard]] const keyspace& state() { return data.history.state(); }
    [[nodiscard]] const version_vector& applied() const { return data.history.applied(); }
    [[nodiscard]] const conflict_index& conflicts() const { return data.arbiter.conflicts(); }
    [[nodiscard]] state_view view() {
        bool awaits = data.initial_sync.awaits();
        return {state(),
                data.ids.id(),
                conflicts(),
                data.ids.rights(),
                awaits,
                awaits && links.peers.state_comes(),
                data.history.now_ms(),
                basics.options.area,
                data.history.latest_now_ms(),
                data.changes.may_raise_level()};
    }
    // For a reader that has passed the read gate, from any thread. The objects lack pending operations.
    [[nodiscard]] state_view view_inside() const {
        return {data.history.objects(), data.ids.id(), conflicts(), data.ids.rights()};
    }
    [[nodiscard]] replica_identity identity() const;
    [[nodiscard]] replica_status status(instant now) const;
    [[nodiscard]] cluster_status cluster(instant now) const;

private:
    template <class What>
    void dispatch(const What& what);
    template <class What>
    [[nodiscard]] bool is_for_devices(const What& what);
    [[nodiscard]] bool is_of_device(session_id id) const;
    void cancel_waits(const error& closed);
    void on_disk_state(bool full);
    void follow_disk(const disk_budget& budget);
    void resume_sessions(); // the disk has space again
    void on_log_read(const log_read& read);
    [[nodiscard]] retention::fetchers fetchers() const;
    [[nodiscard]] std::vector<effect> end_step(std::vector<effect> spare);

    std::int64_t start_number_ = 0;
};

} // namespace weft
