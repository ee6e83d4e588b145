#pragma once
#include "base/check.hpp"
#include "base/descriptors.hpp"
#include "base/env.hpp"
#include "replica/areas/area_ties.hpp"
#include "replica/core.hpp"
#include "replica/primary/vote_store.hpp"
#include "replica/runtime/call_gate.hpp"
#include "replica/runtime/callbacks.hpp"
#include "replica/runtime/connections.hpp"
#include "replica/runtime/loop_first_mutex.hpp"
#include "replica/runtime/mark_store.hpp"
#include "replica/runtime/snapshot_store.hpp"
#include "replica/runtime/transfer_store.hpp"
#include "replica/runtime/write_order.hpp"
#include "transport/registry.hpp"

#include <atomic>
#include <condition_variable>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

namespace weft {

struct archive_environment; // recovery/archive/archiver.hpp
class elector;
class mender; // afresh/mender.hpp

// Everything outside the core that a running replica uses. The references are borrowed for the driver's
// lifetime.
struct driver_parts {
    env environment;
    transport_registry& transports;
    std::unique_ptr<area_ties> ties;
    std::unique_ptr<directory_lock> lock = {};
    std::unique_ptr<run_log> log = {};
    std::unique_ptr<snapshot_store> snapshots = {};
    std::unique_ptr<transfer_store> transfers = {};
    std::unique_ptr<audit_trail> audits = {};
    std::unique_ptr<identity_store> identities = {};
    std::unique_ptr<mark_store> marks = {};
    std::unique_ptr<vote_store> votes = {};
    hard_state voted = {};  // the content of the vote file
    bool disk_full = false; // the identity is not stored yet for lack of space: nothing is written
    // Called once, on the loop, when the log can no longer be trusted: nothing more is acknowledged, and
    // the process should stop.
    std::function<void(const error&)> on_fatal = {};
    std::shared_ptr<const archive_environment> archive = {};
    std::shared_ptr<mender> mends = {}; // set by mender::begin
};

// A call that holds the lock may run a function of the application, and that function may call the replica
// again. Such inner calls leave their results for the outer call here.
struct left_inside {
    // Why the first inner call was refused. Often nobody reads the answer of an inner call, so the outer one
    // fails.
    std::optional<error> refused;
    // Subscriptions that inner calls ended. The outer call waits for their callbacks once it gave the lock
    // back, because a callback may need the lock.
    std::vector<std::shared_ptr<call_gate>> ended;

    left_inside() = default;
    left_inside(const left_inside&) = delete;
    left_inside& operator=(const left_inside&) = delete;
    ~left_inside() { // without the lock
        for (const auto& one : ended) one->wait();
    }
};

// Owns a core, its lock and the outside that it uses. Performs the core's effects on links (connections), log
// (write_order) and loop, and tells the core what happened.
//
//   loop       runs the core's events, and performs effects outside the lock, in order. Between two tasks it
//              also calls the application's callbacks (callbacks, transport/loop_threads)
//   callers    of any thread run under the lock, and only wake the loop. A read of one object passes the
//              read_gate instead of the lock. Texts, lists, and replicas with conflict rules are always read
//              under the lock
//   syncs      a thread that waits alone for the disk does the log's next sync itself. For all other syncs
//              the real disk has one worker thread
//   fork       a child has none of these threads: there every call of a replica answers `closed`
class driver : public std::enable_shared_from_this<driver> {
public:
    driver(std::unique_ptr<core> decisions, driver_parts parts, replica_options options);
    ~driver();
    // A closed driver that stands for an area which cannot be opened: every call answers `why`.
    [[nodiscard]] static std::shared_ptr<driver> refusing(const std::shared_ptr<driver>& member,
                                                          std::string_view area, error why);
    driver(driver& member, replica_options options,
           std::unique_ptr<area_ties> ties); // for `refusing`

    // Listens and dials. On the loop.
    [[nodiscard]] result<void> start();
    // A clean stop, on the loop: what is open is sealed and logged, the log gets its end mark.
    [[nodiscard]] result<void> close();
    // Closes once linked peers and the archive have all that is here, or after replica_options::close_ms_max.
    // Then calls `done`. Meanwhile the replica takes no local writes, is not the primary and does not vote;
    // everything else goes on. On the loop.
    void finish(std::function<void(result<void>)> done);
    [[nodiscard]] bool finishing() const { return closing_.finishing || closed(); }
    // Adds work that `finish` begins and waits for. The work calls `over` when it is done. On the loop.
    void before_close(std::function<void(std::function<void()> over)> what) {
        closing_.before_close.push_back(std::move(what));
    }
    // Stops as if the process had been killed. On the loop.
    void abandon();
    // The disk cannot be trusted any more: stops, and tells whoever waits. On the loop.
    void fatal(const error& why);
    // An error if local writes are refused now. Under the lock the answer holds until the change has ended.
    [[nodiscard]] result<void> takes_writes() const;

    // The name of this driver's area; empty for the common one.
    [[nodiscard]] const std::string& area() const { return options_.area; }
    [[nodiscard]] area_ties& ties() const { return *parts_.ties; }
    // The driver of the common area, which has the list of members and the primary. Null once that is gone.
    [[nodiscard]] std::shared_ptr<driver> member() {
        return area().empty() ? shared_from_this() : ties().member.lock();
    }
    // The driver whose transaction or read this thread is in. Null for none, and for the common area.
    [[nodiscard]] static driver*& entered_area();
    class entering {
    public:
        explicit entering(driver& of) : is_area_(!of.area().empty()) {
            if (is_area_) outer_ = std::exchange(entered_area(), &of);
        }
        entering(const entering&) = delete;
        entering& operator=(const entering&) = delete;
        ~entering() {
            if (is_area_) entered_area() = outer_;
        }

    private:
        bool is_area_;
        driver* outer_ = nullptr;
    };

    // Runs `use` with the core, locked. Afterwards the loop is woken if there is something to do. In a
    // forked child closed() is true, and nothing is locked: the thread that held the lock may be missing.
    template <class Use>
    auto with_core(Use use) {
        return with_core_behind([&](core& c) {
            if (!home_.left()) (void)c.state();
            return use(c);
        });
    }
    // The same for a change. The state may lack the newest changes: history::state applies them.
    template <class Use>
    auto with_core_behind(Use use) {
        if (home_.left()) return use(*core_);
        std::unique_lock lock(mutex_);
        owner_ = std::this_thread::get_id();
        struct release {
            driver* d;
            std::unique_lock<loop_first_mutex>& lock;
            ~release() {
                d->left_ = nullptr;
                d->owner_ = std::thread::id();
                d->writers_.unlogged_bytes = d->core_->unlogged_bytes();
                // Closing waits for the lock, so the loop is still there.
                if (!d->closed() && d->core_->wants_step()) d->wake();
                if (d->home_.left())
                    (void)lock.release(); // `use` forked: the loop's work is the parent's
            }
        } at_end{this, lock};
        return use(*core_);
    }
    // As with_core, for a function that returns a result. May be called inside with_core. Answers `closed` if
    // the replica is closed.
    template <class Use>
    auto with_open_core(Use use) -> std::invoke_result_t<Use&, core&> {
        auto ask = [&](core& c) -> std::invoke_result_t<Use&, core&> {
            if (closed()) return fail(why_closed());
            return use(c);
        };
        if (!inside())
            return with_core([&](core& c) {
                if (!closed()) see_time();
                return ask(c);
            });
        (void)core_->state();
        return ask(*core_);
    }
    void prefer_throughput() { pace_.is_patient = true; }
    // Under the lock, before a caller reads: hides what has expired since the last step.
    void see_time() {
        history& kept = core_->data.history;
        if (kept.objects().may_hold_expiries()) kept.see_time(wall_ms());
    }
    // Runs `use` later on the loop, with this driver and `done`. If the replica is closed, `done` is told
    // instead.
    template <class Outcome, class Use>
    void post_while_open(std::function<void(result<Outcome>)> done, Use use) {
        if (closed()) return done(fail(why_closed()));
        run().post(
            [weak = weak_from_this(), use = std::move(use), done = outward(std::move(done))] {
                auto self = weak.lock();
                if (!self || self->closed())
                    return done(fail(errc::closed, "the replica is closed"));
                use(self, done);
            });
    }

    // True while this thread is inside with_core: the lock is held, and must not be taken again.
    [[nodiscard]] bool inside() const {
        return owner_.load() == std::this_thread::get_id() && !home_.left();
    }
    // Keeps `work` alive until the replica stops. On the loop.
    void keep(std::shared_ptr<void> work) { kept_.push_back(std::move(work)); }
    // Releases what `keep` holds, after this turn of the loop.
    void let_go(const void* work);
    // Has the core note where the replica stands, and calls `then` with it, once. On the loop.
    void mark(std::function<void(const time_mark&)> then);
    // From any thread.
    void tell_backup(backup_status now);
    [[nodiscard]] std::optional<backup_status> backup() const;
    // Runs `use` for the loop, with the lock, ahead of all waiting callers. A caller that holds the lock may
    // run `use` in its own thread.
    template <class Use>
    auto on_loop(Use use) {
        WEFT_CHECK(is_starting_ || run().in_loop_thread());
        auto look = [&] {
            (void)core_->state();
            return use();
        };
        using outcome = std::invoke_result_t<Use&>;
        if constexpr (std::is_void_v<outcome>) {
            mutex_.run_for_loop(look);
        } else {
            std::optional<outcome> out;
            mutex_.run_for_loop([&] { out.emplace(look()); });
            return std::move(*out);
        }
    }
    // For reads from inside with_core or on_loop.
    [[nodiscard]] core& unlocked_core() { return *core_; }
    // Inner calls leave what they have for the outer one in `where`, until with_core ends.
    void leave_in(left_inside& where) { left_ = &where; }
    [[nodiscard]] left_inside* left() { return left_; } // null: the outer call wants nothing
    [[nodiscard]] error refuse_inside(error why);
    // Refuses to wait inside with_core and on the loop: the loop could not do what is waited for.
    [[nodiscard]] result<void> may_wait();

    // The calls of the application's callbacks.
    [[nodiscard]] callbacks& calls() { return *calls_; }
    // Wraps a callback of the application, so that it is called as `callbacks` does it.
    template <class Outcome>
    [[nodiscard]] std::function<void(Outcome)> outward(std::function<void(Outcome)> callback) {
        if (caller_waits()) return callback;
        return [weak = weak_from_this(), callback = std::move(callback)](Outcome what) {
            auto self = weak.lock();
            // After the close this thread may be the last that has the driver: its loop may be gone.
            if (!self ||
                (self->closed() && self->closing_.closing_thread != std::this_thread::get_id()))
                return callback(std::forward<Outcome>(what));
            auto boxed = std::make_shared<std::decay_t<Outcome>>(std::forward<Outcome>(what));
            self->calls_->add([callback, boxed] { callback(std::move(*boxed)); });
        };
    }
    // True while a blocking call begins the work that it then waits for. The answer must not go through the
    // application's own loop, because that loop may be the one that waits.
    [[nodiscard]] static bool& caller_waits() {
        thread_local bool waits = false;
        return waits;
    }

    void happened(decltype(event::what) what);                                     // on the loop
    void send(session_id to, const message& what) { connections_.send(to, what); } // the same
    [[nodiscard]] std::size_t queued_bytes(session_id to) const {
        return connections_.queued_bytes(to);
    }
    void adopt(std::unique_ptr<link> fresh, std::optional<peer_id> peer);         // on the loop
    [[nodiscard]] bool performs() const { return performing_; }                   // the same
    [[nodiscard]] bool waits_for_calm() const { return calm_bytes_.has_value(); } // the same
    [[nodiscard]] bool has_unlogged() const {
        return writers_.unlogged_bytes > 0 || pace_.wake_posted;
    }
    // The gate of each subscription, while it may be called. Under the lock.
    [[nodiscard]] std::map<subscription_id, std::weak_ptr<call_gate>>& gates() { return gates_; }
    // Ends a subscription of any kind. `locked` is this driver's core.
    void unsubscribe(core& locked, subscription_id id);
    [[nodiscard]] elector& election() { return *elector_; }
    [[nodiscard]] std::shared_ptr<mender>& mending() { return parts_.mends; } // on the loop
    // Whether no identity and no run waits for the disk. On the loop.
    [[nodiscard]] bool has_written_all() const { return writes_.is_idle(); }
    [[nodiscard]] bundle_shelf& bundles() { return bundles_; }
    // For how long the loop has been busy with this replica, in all.
    [[nodiscard]] std::uint64_t busy_us() const {
        return static_cast<std::uint64_t>(pace_.busy_ns) / 1'000;
    }
    void post(decltype(event::what) what); // from any thread

    [[nodiscard]] result<void> check_url(std::string_view url) const {
        return parts_.transports.check(url);
    }

    // Also in a child that fork() made: it has neither the loop nor the files of the replica.
    [[nodiscard]] bool closed() const { return closing_.closed || home_.left(); }
    [[nodiscard]] bool left_by_fork() const { return home_.left(); }
    [[nodiscard]] error why_closed() const;
    // Whether the close is complete. Another thread or a callback may have begun it. Callbacks may still run.
    [[nodiscard]] bool ended() const { return closing_.ended; }
    // Returns when no callback runs any more. Events that still wait at `last` are dropped. Answers that were
    // handed to the application's own loop still come. Must not be called in a callback on weft's threads.
    void wait_for_callbacks(instant last);
    [[nodiscard]] loop& run() { return parts_.environment.run; }
    [[nodiscard]] disk& files() { return parts_.environment.files; }
    // On the loop, but for run_log::synced_end.
    [[nodiscard]] run_log& log() { return *parts_.log; }
    [[nodiscard]] mark_store& marks() { return *parts_.marks; }
    [[nodiscard]] snapshot_store& snapshots() { return *parts_.snapshots; }
    [[nodiscard]] env& environment() { return parts_.environment; }
    [[nodiscard]] const archive_environment& archive() const { return *parts_.archive; }
    [[nodiscard]] const replica_options& options() const { return options_; }
    [[nodiscard]] instant now() { return parts_.environment.time.now(); }
    [[nodiscard]] std::uint64_t wall_ms() {
        return core_->basics.clocks.read_wall_ms(parts_.environment.time);
    }
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
    [[nodiscard]] std::vector<std::string> listening() const { return listening_; }
    // Waits while callers write faster than the loop appends to the log. over_budget on the loop, which
    // cannot wait for itself. Not for calls inside with_core.
    [[nodiscard]] result<void> wait_for_room();
    [[nodiscard]] std::size_t writers_waiting() const { return writers_.waiting; }
    [[nodiscard]] std::uint64_t snapshot_bytes_written() const {
        return parts_.snapshots->under_way_bytes();
    }
    // A page of the audit trail; `done` is called once, on the loop, or at once if this is closed.
    void find_audits(audit_query asked, std::function<void(result<audit_page>)> done);
    [[nodiscard]] std::uint64_t audit_bytes() const { return parts_.audits->size_bytes(); }
    [[nodiscard]] std::size_t arriving_bytes() const {
        return parts_.transports.arriving()->bytes();
    }

private:
    void wake(); // has the core decide again soon; from any thread
    void perform(std::vector<effect> effects);
    void perform(effect& what);
    void perform(persist_identity& what);
    void perform(append_log& what);
    void perform(sync_log& what);
    void perform(read_log& what);
    void perform(write_snapshot& what);
    void perform(remove_snapshot& what);
    void perform(verify_snapshot& what);
    void perform(set_aside_snapshot& what);
    void perform(find_log_cut& what);
    void perform(drop_log& what);
    void perform(read_state& what);
    void perform(stage_state& what);
    void perform(join_state& what);
    void perform(discard_staged& what);
    void perform(note_mark& what);
    void perform(release_state& what);
    void perform(dial& what);
    void perform(send_message& what);
    void perform(close_link& what);
    void perform(notify& what);
    void perform(notify_conflict& what);
    void perform(record_audit& what);
    void perform(answer& what);
    void perform(part_ready& what);
    void perform(compare_log& what);
    void perform(mend& what);
    void perform(report& what);
    [[nodiscard]] result<void> end();
    void report_thrown(const std::string& what);
    void pass_events_on();
    void on_writes_tried(bool runs); // write_order has tried to write what waited
    void write_audits();
    void once_audits_are_durable(std::function<void()> then);
    [[nodiscard]] std::uint64_t log_bytes_allowed() const;
    void stop();
    void set_timer(instant when);
    void wake_writers();
    void woken_up();
    [[nodiscard]] std::int64_t gather_us() const;

    home_process home_;
    std::unique_ptr<core> core_;
    driver_parts parts_;
    replica_options options_;
    loop_first_mutex mutex_;
    std::atomic<std::thread::id> owner_;
    left_inside* left_ = nullptr;
    std::atomic<std::uint64_t> log_bytes_{0};

    // How far a close has come. Only the loop uses the fields that are not atomic.
    struct {
        std::atomic<bool> finishing{false};
        std::atomic<bool> closed{false};
        std::atomic<bool> ended{false};
        std::atomic<std::thread::id> closing_thread; // the thread that closes, while it does
        std::unique_ptr<timer> time_limit;           // of `finish`
        std::vector<std::function<void(std::function<void()> over)>> before_close;
        std::vector<std::function<void(result<void>)>> close_waiters; // called when it is complete
    } closing_;
    // Backpressure to callers that write.
    struct {
        std::atomic<std::size_t> unlogged_bytes{0}; // in the core
        std::atomic<std::size_t> waiting{0};
        std::mutex mutex;
        std::condition_variable room;
    } writers_;
    // When the core makes its next step. Callers set the first three; only the loop uses the rest.
    struct {
        std::atomic<bool> is_patient{false};
        std::atomic<std::int64_t> wakes{0}; // since `stepped`; counted only if `is_patient`
        std::atomic<bool> wake_posted{false};
        std::unique_ptr<timer> at_deadline;
        std::unique_ptr<timer> after_gathering;
        instant deadline = instant::never(); // of the newest step
        instant timer_at = instant::never(); // when `at_deadline` fires
        instant stepped;                     // when the newest step began
        instant gathered;                    // when the newest step with new changes began
        std::int64_t busy_ns = 0;
    } pace_;
    struct {
        mutable std::mutex mutex;
        std::optional<backup_status> now;
    } backup_status_;

    // On the loop.
    struct {
        std::vector<audit_entry> waiting; // decisions that are not in the audit trail yet
        bool failed = false;              // it was reported that the trail cannot be written
    } audits_;
    struct {
        std::uint64_t newest = 0; // membership::news
        std::uint64_t told = 0;   // `newest` when the elector looked last
    } election_news_;
    std::shared_ptr<callbacks> calls_;
    std::map<subscription_id, std::weak_ptr<call_gate>> gates_;
    connections connections_;
    write_order writes_;
    std::vector<std::unique_ptr<listener>> listeners_;
    std::vector<std::string> listening_;
    std::vector<std::shared_ptr<void>> kept_;
    std::vector<std::function<void(const time_mark&)>> mark_waiters_;
    // Events for subscribers. They wait here while their runs wait for the identity to be stored.
    std::vector<callbacks::event> untold_;
    std::optional<std::size_t> calm_bytes_; // as subscribers::waits_for_calm
    std::shared_ptr<elector> elector_;
    bundle_shelf bundles_{*this};
    bool performing_ = false;
    bool is_starting_ = true;    // the loop may begin to run only after `start`
    std::vector<effect> queued_; // effects of an event that came while others were performed
    std::vector<effect> spare_;  // empty; its space is used again
};

} // namespace weft
