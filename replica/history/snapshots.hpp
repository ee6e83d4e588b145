#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/retention.hpp"
#include "replica/history/snapshot_size.hpp"
#include "replica/step/event.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns the snapshot that is under way, the callers who wait for one, and the `retention` of snapshots and
// log. Decides when a snapshot is due, and in which format it is written.
//
// Taking one copies a pointer, because copies of a state share their nodes (base/ordered_map). The loop
// writes the copy a chunk at a time, once the log is durable up to it. A start reads the newest good
// snapshot, and applies the log after it.
class snapshots {
public:
    snapshots(const engine_options& options, step_context& step, durability& durability,
              history& history);

    void start(log_index log_first, std::vector<snapshot_info> there);
    // Takes a snapshot as soon as possible; calls back, through an effect, when it is durable. If nothing
    // happened since the newest snapshot, the answer is that one.
    using callback = std::function<void(result<snapshot_info>)>;
    void take(callback on_taken);
    // For a close: waits for a snapshot that was due at the start already, because a program that only runs
    // briefly would never finish one. Drops the callback if none is under way.
    void await_overdue(callback on_taken);
    [[nodiscard]] bool writes_overdue() const { return in_progress_ && is_overdue_; }
    // A peer asks for a state and none fits it: takes a snapshot, unless one comes anyway.
    void take_for_peer();
    // A snapshot was lost: the next one is due as soon as it would differ from the newest that is left.
    void replace_lost() { replacing_ = true; }
    // The file of a snapshot is damaged: it is put aside, and another snapshot is taken.
    void lose(log_index at, const error& why);
    // Removes a snapshot that is of no use.
    void remove(log_index at);
    // Removes the snapshots that nobody needs any more. False if there were none.
    bool drop_old(const retention::fetchers& fetchers_of);

    // A state transfer writes its joined state as a snapshot. No other is taken from begin_join to end_join.
    void begin_join();
    void write_joined(const state_image& joined);
    void end_join();
    // In place of end_join: the state that was joined with a difference is ours now.
    void end_difference();
    // The log begins anew, behind that snapshot. All others are gone.
    void start_afresh(const snapshot_info& only);

    void on_written(const snapshot_written& written, const retention::fetchers& fetchers_of);
    void on_verified(const snapshot_verified& verified);
    void on_log_cut_found(const log_cut_found& cut, const retention::behind& who_lacks);
    // The disk refused a write, or has space again.
    void disk_is_full() { retention_.disk_full(); }
    void disk_has_space();
    // Whether the disk is low, as disk_budget says. Then it is treated as full, and a snapshot is due as soon
    // as it fits and frees something.
    void follow_disk(bool is_low);
    // About the size of a snapshot that is taken now.
    [[nodiscard]] std::uint64_t expected_bytes() const;
    [[nodiscard]] snapshot_size& size() { return size_; }

    // Begins the snapshot that is due, and has it written once the log is durable up to it.
    void tick();
    // Asks the log which part may be dropped. Runs from `needed` on stay, and so do runs that some member
    // lacks: `name_seen` fills in the vectors.
    void want_log_cut(log_index needed, const std::function<void(find_log_cut&)>& name_seen);
    // Whether this is a device whose unconfirmed log has reached the limit.
    [[nodiscard]] bool is_log_full() const {
        return options_.is_device() && retention_.unconfirmed_bytes() > options_.log_bytes_max;
    }
    [[nodiscard]] instant due() const;
    void cancel(const error& why);

    // As in retention.
    [[nodiscard]] result<log_hold> hold(log_index from, std::string why) {
        return retention_.hold(from, std::move(why));
    }
    void doubt_newest() { retention_.doubt_newest(); }
    void verify_newest() { retention_.verify_newest(); }
    void set_compaction(compaction_phase now) {
        retention_.set_compaction(now);
        step_.again();
    }
    void want_cut() { retention_.want_cut(); }
    void release(log_hold which) { retention_.release(which); }
    [[nodiscard]] const retention& kept() const { return retention_; }
    [[nodiscard]] bool in_progress() const { return in_progress_; }
    // Of the log since the newest snapshot.
    [[nodiscard]] std::uint64_t bytes_since() const {
        return history_.logged_bytes() - logged_at_newest_;
    }

private:
    void restart_interval();
    [[nodiscard]] bool wrote_between(const version_vector& from, const version_vector& to) const;
    [[nodiscard]] bool grew_since_newest() const;
    [[nodiscard]] bool is_due_by_size() const;
    [[nodiscard]] bool frees_space() const;
    [[nodiscard]] instant next_due() const;
    void end_segment(log_index at);
    void want_snapshot();
    void refuse_callers();
    void answer_all(std::vector<callback>& whose, const result<snapshot_info>& outcome);

    const engine_options& options_;
    step_context& step_;
    durability& durability_;
    history& history_;

    retention retention_;
    // history::logged_bytes at the newest snapshot, and at the one under way.
    std::uint64_t logged_at_newest_ = 0;
    std::uint64_t logged_at_taken_ = 0;
    version_vector at_newest_; // the vectors of the same two
    version_vector at_taken_;
    // The snapshot before the newest, if this member wrote nothing between the two.
    std::optional<log_index> idle_before_;
    std::optional<log_index> superseded_; // the next drop_old removes it
    bool replacing_ = false;
    bool in_progress_ = false;
    bool writes_joined_ = false;              // the snapshot under way is that of a joined state
    std::optional<state_image> taken_;        // waits until the log is durable up to it
    instant interval_due_ = instant::never(); // by interval
    instant not_before_;                      // after a failure
    std::vector<callback> current_waiters_;   // wait for the snapshot under way
    std::vector<callback> next_waiters_;      // wait for the next snapshot
    snapshot_size size_;
    std::uint64_t taken_state_bytes_ = 0;
    bool is_overdue_ = false;             // one was due at the start, and none was written since
    bool lacked_room_ = false;            // the last one did not fit
    std::optional<instant> low_disk_due_; // while the disk is low: when more is given up
};

} // namespace weft
