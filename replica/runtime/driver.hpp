#pragma once
#include "base/check.hpp"
#include "base/env.hpp"
#include "base/unreadable_block.hpp"
#include "replica/runtime/back_pressure.hpp"
#include "replica/runtime/call_gate.hpp"
#include "replica/runtime/callbacks.hpp"
#include "replica/runtime/core_lock.hpp"
#include "replica/runtime/driver_host.hpp"
#include "replica/runtime/driver_parts.hpp"
#include "replica/runtime/link_effects.hpp"
#include "replica/runtime/shutdown_state.hpp"
#include "replica/runtime/step_pacer.hpp"
#include "replica/runtime/storage_effects.hpp"
#include "replica/runtime/waited_for.hpp"
#include "replica/runtime/write_order.hpp"
#include "replica/storage/disk_budget.hpp"
#include "replica/types/bundle.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace weft {

class area_paging;
class core;

// Owns the core of one area, and the outside that it uses. Gives the core its events, and hands each
// effect to the class that performs it:
//
//   core_lock         the lock, and who holds it        link_effects      the links
//   step_pacer        when the next step is made        write_order       the identity and the runs
//   back_pressure     when writers wait                 storage_effects   snapshots, marks, the audit trail
//   shutdown_state    how far a close has come          callbacks         calls of the application
//   area_paging       packed keys, and checkpoints      driver_host       all that is beyond this area
//
// This header does not include the core. A source that calls with_core includes replica/core.hpp.
//
//   loop       runs the core's events, and performs effects outside the lock, in order. Between two tasks it
//              also calls the application's callbacks (callbacks, transport/loop_threads)
//   callers    of any thread run under the lock, and only wake the loop. A read of one object passes the
//              read_gate instead of the lock. Texts, lists, and replicas with conflict rules are always read
//              under the lock
//   syncs      a thread that waits for the disk appends and syncs by itself where it can (caller_sync).
//              For all other syncs the real disk has one worker thread
//   fork       a child has none of these threads: there every call of a replica answers `closed`
class driver : public std::enable_shared_from_this<driver> {
public:
    // `paging` is null with `unlimited_cache`.
    driver(std::unique_ptr<core> decisions, driver_parts parts, std::unique_ptr<driver_host> host,
           std::unique_ptr<area_paging> paging, engine_options options);
    // A closed driver that stands for an area which cannot be opened: every call answers the host's
    // `why_closed`. It borrows the log and the identity of `like`, and never uses them.
    driver(driver& like, std::unique_ptr<driver_host> host, std::string_view area);
    ~driver();

    // On the loop.
    [[nodiscard]] result<void> start();
    // A clean stop, on the loop: what is open is sealed and logged, the log gets its end mark.
    [[nodiscard]] result<void> close();
    // Closes once linked peers and the archive have all that is here, or after replica_options::close_ms_max.
    // Then calls `done`. Meanwhile the replica takes no local writes, is not the primary and does not vote;
    // everything else goes on. On the loop.
    void finish(std::function<void(result<void>)> done);
    [[nodiscard]] bool finishing() const { return shutdown_.finishing() || closed(); }
    // Adds work that `finish` begins and waits for. The work calls `over` when it is done. On the loop.
    void before_close(std::function<void(std::function<void()> over)> what) {
        shutdown_.add_work(std::move(what));
    }
    void set_upkeep(shutdown_state::upkeep what) { shutdown_.set_upkeep(std::move(what)); }
    // Stops as if the process had been killed. On the loop.
    void abandon();
    // The disk cannot be trusted any more: stops, and answers whoever waits. On the loop.
    void fatal(const error& why);
    // On the loop, once the replica is open.
    void set_on_failure(std::function<void(const error&)> callback) {
        on_failure_ = std::move(callback);
    }
    // An error if local writes are refused now. Under the lock the answer holds until the change has ended.
    [[nodiscard]] result<void> takes_writes() const;

    // The name of this driver's area; empty for the common one.
    [[nodiscard]] const std::string& area() const { return options_.area; }
    [[nodiscard]] bool is_common() const { return options_.is_common(); }
    [[nodiscard]] driver_host& host() const { return *host_; }
    // The driver whose transaction or read this thread is in. Null for none, and for the common area.
    [[nodiscard]] static driver*& entered_area();
    class entering {
    public:
        explicit entering(driver& of) : is_area_(!of.is_common()) {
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
            if (!left_by_fork()) apply_pending();
            return use(c);
        });
    }
    // The same for a change. The state may lack the newest changes: history::state applies them.
    template <class Use>
    auto with_core_behind(Use use) {
        using outcome = std::decay_t<std::invoke_result_t<Use&, core&>>;
        if (left_by_fork()) return use(*core_);
        caller_lock hold(*this);
        if constexpr (is_expected<outcome>) {
            try {
                return use(*core_);
            } catch (const unreadable_block& why) {
                return outcome(fail(why.error()));
            }
        } else {
            return use(*core_);
        }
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
        apply_pending();
        return ask(*core_);
    }
    // Under the lock, before a caller reads: hides what has expired since the last step.
    void see_time();
    // Runs `use` later on the loop, with this driver and `done`. If the replica is closed, `done` gets the
    // error instead.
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
    [[nodiscard]] bool inside() const { return lock_.is_held_by_this_thread(); }
    // Keeps `work` alive until the replica stops. On the loop.
    void keep(std::shared_ptr<void> work) { kept_.push_back(std::move(work)); }
    // Releases what `keep` holds, in a later task of the loop.
    void let_go(const void* work);

    // Runs `use` for the loop, with the lock, ahead of all waiting callers. A caller that holds the lock may
    // run `use` in its own thread.
    template <class Use>
    auto on_loop(Use use) {
        WEFT_CHECK(is_starting_ || run().in_loop_thread());
        auto work = [&] {
            apply_pending();
            return use();
        };
        using outcome = std::invoke_result_t<Use&>;
        if constexpr (std::is_void_v<outcome>) {
            run_for_loop(work);
        } else {
            std::optional<outcome> out;
            run_for_loop([&] { out.emplace(work()); });
            return std::move(*out);
        }
    }
    // For reads from inside with_core or on_loop.
    [[nodiscard]] core& unlocked_core() { return *core_; }
    // Inner calls leave what they have for the outer one in `where`, until with_core ends.
    void leave_in(left_inside& where) { lock_.leave_in(where); }
    [[nodiscard]] left_inside* left() { return lock_.left(); } // null: the outer call wants nothing
    [[nodiscard]] error refuse_inside(error why);
    // Refuses to wait inside with_core and on the loop: the loop could not do what is waited for.
    // Gives the loop if the caller has to run it while it waits, as in a simulation. Otherwise null.
    [[nodiscard]] result<loop*> may_wait();

    // The calls of the application's callbacks.
    [[nodiscard]] callbacks& calls() { return *parts_.calls; }
    // Wraps a callback of the application, so that it is called as `callbacks` does it.
    template <class Outcome>
    [[nodiscard]] std::function<void(Outcome)> outward(std::function<void(Outcome)> callback) {
        return [weak = caller_waits() ? std::weak_ptr<driver>() : weak_from_this(),
                failure = options_.failure, callback = std::move(callback)](Outcome what) {
            failure->explain(what);
            auto self = weak.lock();
            // After the close this thread may be the last that has the driver: its loop may be gone.
            if (!self || (self->closed() && !self->shutdown_.is_closing_thread()))
                return callback(std::forward<Outcome>(what));
            auto boxed = std::make_shared<std::decay_t<Outcome>>(std::forward<Outcome>(what));
            self->calls().add([callback, boxed] { callback(std::move(*boxed)); });
        };
    }

    void happened(decltype(event::what) what);                                      // on the loop
    [[nodiscard]] bool performs() const { return performing_; }                     // the same
    [[nodiscard]] bool waits_for_drain() const { return drain_bytes_.has_value(); } // the same
    [[nodiscard]] bool has_unlogged() const {
        return writers_.unlogged_bytes() > 0 || pacer_.is_step_requested();
    }
    // The gate of each subscription, while it may be called. Under the lock.
    [[nodiscard]] std::map<subscription_id, std::weak_ptr<call_gate>>& gates() { return gates_; }
    [[nodiscard]] link_effects& links() { return links_; }
    [[nodiscard]] storage_effects& storage() { return storage_; }
    [[nodiscard]] area_paging* paging() { return paging_.get(); } // null with `unlimited_cache`
    [[nodiscard]] step_pacer& pacer() { return pacer_; }
    [[nodiscard]] back_pressure& writers() { return writers_; }
    [[nodiscard]] bundle_shelf& bundles() { return bundles_; }
    void post(decltype(event::what) what); // from any thread

    // Also in a child that fork() made: it has neither the loop nor the files of the replica.
    [[nodiscard]] bool closed() const { return shutdown_.refuses_calls() || left_by_fork(); }
    // The last step is made. After a failed read, `closed` is true before this.
    [[nodiscard]] bool has_stopped() const { return shutdown_.closed(); }
    [[nodiscard]] bool has_failed() const { return shutdown_.failed(); }
    [[nodiscard]] bool left_by_fork() const { return lock_.is_in_forked_child(); }
    [[nodiscard]] error why_closed() const;
    // Whether the close is complete. Another thread or a callback may have begun it. Callbacks may still run.
    [[nodiscard]] bool ended() const { return shutdown_.ended(); }
    // Returns when no callback runs any more. Events that still wait at `last` are dropped. Answers that were
    // handed to the application's own loop still come. Must not be called in a callback on weft's threads.
    void wait_for_callbacks(instant last);
    [[nodiscard]] loop& run() { return parts_.environment.run; }
    [[nodiscard]] disk& files() { return parts_.environment.files; }
    // Whether the loop has storage effects under way, which a caller's append must not overtake. Under
    // the lock, a false answer holds until the lock is given back.
    [[nodiscard]] bool loop_writes() const { return loop_writes_; }
    // On the loop, except where run_log says otherwise.
    [[nodiscard]] run_log& log() { return *parts_.log; }
    [[nodiscard]] env& environment() { return parts_.environment; }
    // As they were at the start. The core has the conflict rules that are in force.
    [[nodiscard]] const engine_options& options() const { return options_; }
    [[nodiscard]] instant now() { return parts_.environment.time.now(); }
    [[nodiscard]] std::uint64_t wall_ms(); // as in clocks::read_wall_ms
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }

private:
    // Holds the lock for a caller.
    class WEFT_SCOPED_CAPABILITY caller_lock {
    public:
        explicit caller_lock(driver& of) WEFT_ACQUIRE(of.lock_) : of_(of) { of.lock_.enter(); }
        ~caller_lock() WEFT_RELEASE() { of_.leave_core(); }
        caller_lock(const caller_lock&) = delete;
        caller_lock& operator=(const caller_lock&) = delete;

    private:
        driver& of_;
    };
    // No exception can pass the lock, because `work` may run in another thread.
    template <class Work>
    void run_for_loop(Work work) {
        bool is_done = false;
        lock_.run_for_loop([&] { is_done = run_replica_task(work); });
        if (!is_done) throw_unreadable();
    }
    [[noreturn]] void throw_unreadable() const;
    void on_failed_read();
    void step(decltype(event::what)& what);
    // Gives the lock back, and wakes the loop if the core has something to do.
    void leave_core() WEFT_RELEASE(lock_);
    [[nodiscard]] result<void> check_writes() const; // as takes_writes
    void apply_pending();                            // as history::state; under the lock
    void wake();                                     // posts step_pacer::on_wake; from any thread

    void perform(std::vector<effect> effects);
    void perform(effect& what);
    void pass_events_on();
    void on_writes_tried(bool runs); // write_order has tried to write what waited
    void finish_now(std::function<void(result<void>)> done, instant began);
    void close_in_time();
    [[nodiscard]] result<void> end();
    [[nodiscard]] std::vector<effect> close_core();
    void stop();
    void note_failure(const error& why);
    void report_failure();
    static void refuse_waiters(std::vector<effect>& dropped, const error& why);

    std::unique_ptr<core> core_;
    driver_parts parts_;
    engine_options options_;
    core_lock lock_;
    std::unique_ptr<driver_host> host_; // it outlives the jobs in `kept_`
    std::atomic<std::uint64_t> log_bytes_{0};
    std::atomic<bool> loop_writes_{true};
    shutdown_state shutdown_;
    std::map<subscription_id, std::weak_ptr<call_gate>> gates_;
    write_order writes_;
    link_effects links_{*this, writes_, options_.buffer_bytes_max};
    back_pressure writers_{writes_, shutdown_};
    step_pacer pacer_{parts_.environment.time, options_.sync, writers_,
                      [this] { happened(woken{}); }};
    storage_effects storage_{*this, parts_, writes_};

    // On the loop.
    std::vector<std::shared_ptr<void>> kept_;
    std::function<void(const error&)> on_failure_;
    // Events for subscribers. They wait here while their runs wait for the identity to be stored.
    std::vector<callbacks::event> held_events_;
    // Set while the core waits until at most so many bytes of events are queued for subscribers.
    std::optional<std::size_t> drain_bytes_;
    std::unique_ptr<area_paging> paging_; // null with `unlimited_cache`
    bundle_shelf bundles_{*this};
    disk_claim unlogged_{options_.disk}; // for the runs that wait for the log
    bool performing_ = false;
    bool is_starting_ = true;    // the loop may begin to run only after `start`
    std::vector<effect> queued_; // effects of an event that came while others were performed
    std::vector<effect> spare_;  // empty; its space is used again
};

} // namespace weft
