#pragma once
#include "base/env.hpp"
#include "replica/step/effect.hpp"
#include "replica/step/event.hpp"
#include "replica/storage/identity_store.hpp"
#include "replica/storage/log.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace weft {

// Owns the identity and the runs that wait for the disk, and the effects that wait for them. Decides in which
// order they reach the disk.
//
//   identity   is stored in the background, one at a time; of those that wait, only the newest is stored
//              next. Effects that remove files wait for it, because the previous identity still lists these
//              files
//   runs       wait for an identity that they need, or for space. Then they are appended, all at once
//   behind     syncs wait for runs that wait for an identity. Peers get no run that is not in the log, and
//              neither runs nor a state while runs need an identity for which there is space
//   full disk  everything that waits is tried again every second
//
// Loop thread only, but for waiting_bytes.
class write_order {
public:
    // The callbacks of a write_order. They are called only while `owner` lives.
    struct listener {
        std::weak_ptr<void> owner;
        std::function<void(decltype(event::what))> happened; // log_synced, disk_state
        std::function<void(effect&)> perform;                // what waited
        // Called after each attempt to write: the disk took what waited, or has no space. `runs`: runs were
        // appended to the log.
        std::function<void(bool runs)> tried;
        std::function<void(const error&)> failed; // the log can no longer be trusted
        // Asked before runs are appended, if it is set. Its error counts as one of the log.
        std::function<result<void>()> before_runs = {};
    };

    write_order(run_log& log, identity_store& identities, loop& run, time_source& time)
        : log_(log), identities_(identities), run_(run), time_(time) {}

    // The tag for a write_order that is never started.
    struct idle {};
    write_order(const write_order& like, idle /*tag*/)
        : write_order(like.log_, like.identities_, like.run_, like.time_) {}

    void start(listener callback);
    // There was no space to store the identity: nothing may be written before it.
    void start_full(const replica_identity& who);
    // From now on only write_all_now writes.
    void stop();
    // At the end, while the loop waits: what still waits is written.
    [[nodiscard]] result<void> write_all_now();

    void store(persist_identity& what);
    void append(append_log& what);
    void sync();
    // If `what` has to wait for the identity, queues it for later and returns true.
    template <class Effect>
    [[nodiscard]] bool defers(Effect& what) {
        if (disk_full_ || (!unpersisted_ && !storing_)) return false;
        behind_identity_.push_back(std::move(what));
        return true;
    }
    // Whether `defers` has queued an effect that still waits.
    [[nodiscard]] bool has_deferred() const { return !behind_identity_.empty(); }
    // Keeps back what peers may not get yet, and what is behind it. False if nothing is left to send.
    [[nodiscard]] bool may_send(send_message& what);

    [[nodiscard]] bool is_idle() const {
        return unlogged_.empty() && !unpersisted_ && !storing_ && !disk_full_;
    }
    // Whether runs wait for an identity; not for space.
    [[nodiscard]] bool runs_wait() const { return !unlogged_.empty() && !disk_full_; }
    // The bytes of the runs that are not in the log yet. From any thread.
    [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }

private:
    void store_identity();
    void on_identity_stored(const result<void>& stored);
    void perform_behind_identity();
    void write_pending();
    [[nodiscard]] result<void> append_unlogged();
    void on_written(const result<void>& done);
    void sync_now();
    void send_withheld();

    run_log& log_;
    identity_store& identities_;
    loop& run_;
    time_source& time_;
    listener listener_;
    bool stopped_ = false;

    std::optional<replica_identity> unpersisted_; // the newest identity, which waits to be stored
    std::optional<replica_identity> storing_;     // the identity that is being stored
    bool runs_need_identity_ = false;             // runs wait until all that is stored
    std::vector<effect> behind_identity_;         // effects that wait for the identity
    std::vector<shared_bytes> unlogged_; // runs that wait for an identity, or found no space
    std::atomic<std::size_t> waiting_bytes_{0};
    bool sync_waits_ = false;            // a sync waits for `unlogged_`
    std::vector<send_message> withheld_; // they wait for `unlogged_`, or for the identity
    bool disk_full_ = false;
    std::unique_ptr<timer> space_timer_;
};

} // namespace weft
