// How a driver ends: cleanly, as if killed, or because its disk failed.
#include "base/bytes_text.hpp"
#include "replica/core.hpp"
#include "replica/runtime/area_paging.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {
namespace {

struct ends_at_exit {
    shutdown_state& shutdown;
    ~ends_at_exit() { shutdown.mark_ended(); }
};

engine_options options_of_missing_area(const engine_options& member, std::string_view area) {
    engine_options out({.name = member.name});
    out.area = area.empty() ? "*" : area;
    out.failure = member.failure;
    return out;
}

} // namespace

driver::driver(driver& like, std::unique_ptr<driver_host> host, std::string_view area)
    : parts_{.environment = like.parts_.environment, .calls = like.parts_.calls},
      options_(options_of_missing_area(like.options_, area)), host_(std::move(host)),
      writes_(like.writes_, write_order::idle{}) {
    core_ = std::make_unique<core>(options_, 0);
    core_->basics.readers.shut();
    shutdown_.mark_closed();
    shutdown_.mark_ended();
}

void driver::throw_unreadable() const { throw unreadable_block(why_closed()); }

error driver::why_closed() const {
    if (has_failed()) return paging_->failure();
    if (shutdown_.closed() && host_->why_closed) return *host_->why_closed;
    if (!left_by_fork()) return options_.failure->why_closed();
    return {errc::closed,
            "this process was made by fork(), and the replica runs only in the process that "
            "opened it; open replicas after the fork"};
}

result<void> driver::close() {
    if (shutdown_.closed()) return options_.failure->outcome();
    auto close_failed = [this] {
        fatal(why_closed());
        return fail(why_closed());
    };
    if (has_failed()) return close_failed();
    // Called from a callback: the remaining effects are performed before the close.
    bool may_close = !performing_;
    if (may_close) run_replica_task([&] { may_close = host_->before_close(); });
    if (!may_close) {
        parts_.environment.run.post([self = shared_from_this()] { (void)self->close(); });
        return {};
    }
    if (has_failed()) return close_failed();
    if (shutdown_.closed())
        return fail(why_closed()); // the disk failed while the areas were closed
    core_->basics.readers.shut();
    shutdown_.begin_close();
    result<void> outcome = end();
    if (outcome && paging_) paging_->write_last_checkpoint(host_->is_member_finishing());
    if (paging_) paging_->close();
    // The record that the areas have gathered may lack this one's part of a change.
    if (!outcome && has_failed() && !is_common() && parts_.on_fatal)
        parts_.on_fatal(outcome.error());
    host_->after_close(outcome);
    // A full disk is no failure: what was acknowledged is there, and the next start works.
    if (!outcome && is_common() && outcome.error().code != errc::disk_full) {
        note_failure(outcome.error());
        report_failure();
    }
    shutdown_.complete(outcome);
    return outcome;
}

void driver::finish(std::function<void(result<void>)> done) {
    if (finishing() || has_failed()) return finish_now(std::move(done), now());
    host_->hand_over([self = shared_from_this(), done = std::move(done)] {
        self->shutdown_.after_upkeep(
            self->run(), [self, done, began = self->now()] { self->finish_now(done, began); });
    });
}

void driver::finish_now(std::function<void(result<void>)> done, instant began) {
    if (shutdown_.closed() || has_failed()) return done(close());
    if (!shutdown_.request(std::move(done))) return;
    host_->resign(true);
    auto close_soon = [weak = weak_from_this()] {
        auto self = weak.lock();
        if (self) self->parts_.environment.run.post([self] { (void)self->close(); });
    };
    if (options_.close_ms_max == 0) return close_soon();
    instant last = began.after_ms(static_cast<std::int64_t>(options_.close_ms_max));
    auto at_limit = [weak = weak_from_this()] {
        if (auto self = weak.lock()) self->close_in_time();
    };
    std::shared_ptr<void> pending = shutdown_.begin_work(run(), last, at_limit, close_soon);
    with_core([&](core& c) {
        c.data.snapshots.await_overdue([pending](const result<snapshot_info>&) {});
        // Writers that wait for the disk get their answer before the close would cancel it.
        const bool has_writers =
            c.data.durability.has_callers() ||
            options_.ack.value_or(ack_level::memory()).what != ack_level::kind::memory;
        if (const dot own = c.data.history.last_operation();
            has_writers && own.counter > 0 && !c.data.durability.disk_full())
            c.wait({own, own.counter + 1, {}}, ack_level::disk(), last,
                   [pending](const result<void>&) {});
        c.wait_for_linked(now(), last, [held = std::move(pending)](const result<void>&) {});
    });
}

// If each run of a brief program gave its snapshot up, the log would grow for ever. So beyond the limit of
// the log, the snapshot counts for more than the time.
void driver::close_in_time() {
    auto close_soon = [weak = weak_from_this()](const result<snapshot_info>&) {
        auto self = weak.lock();
        if (self) self->run().post([self] { (void)self->close(); });
    };
    const bool waits = with_core([&](core& c) {
        snapshots& taken = c.data.snapshots;
        if (!taken.writes_overdue() || taken.bytes_since() <= options_.log_bytes_max) return false;
        taken.await_overdue(close_soon);
        return true;
    });
    if (!waits) close_soon({});
}

result<void> driver::end() {
    if (on_loop([this] { return core_->data.snapshots.writes_overdue(); })) {
        parts_.environment.events.on(
            {severity::warning, "snapshot.given_up",
             "a snapshot is overdue, and the replica closes before it is written. Without one the "
             "log, now " +
                 rounded_bytes(parts_.log->size_bytes()) +
                 ", keeps growing. Call snapshot() before the close, or allow the close more "
                 "time (--stop-wait, close_ms_max)"});
    }
    host_->resign(true);
    writes_.stop();
    std::vector<effect> last = close_core();
    if (has_failed()) {
        stop();
        refuse_waiters(last, why_closed());
        return fail(why_closed());
    }
    const replica_identity who = on_loop([this] { return core_->identity(); });
    perform(std::move(last));
    auto written = has_failed() ? fail(why_closed()) : writes_.write_all_now();
    stop();
    if (!written) return written; // also where no space was left for the identity
    if (paging_ && options().cache->wants_checkpoint(core_->data.history.objects()))
        parts_.log->end_segment_at(parts_.log->end(), false);
    if (auto done = parts_.log->close_clean(); !done) return done;
    return parts_.identities->store_last(who, core_->data.ids.is_unsent_only_here());
}

std::vector<effect> driver::close_core() {
    return on_loop([this] {
        std::vector<effect> out;
        if (has_failed() || !run_replica_task([&] { out = core_->close(); }))
            out = core_->abandon(why_closed());
        return out;
    });
}

void driver::refuse_waiters(std::vector<effect>& dropped, const error& why) {
    for (effect& e : dropped) {
        if (auto* waiting = std::get_if<answer>(&e)) waiting->callback(fail(why));
    }
}

void driver::abandon() {
    stop();
    host_->abandon(std::nullopt);
    if (paging_) paging_->close();
}

void driver::stop() {
    core_->basics.readers.shut();
    shutdown_.mark_closed();
    host_->resign(false);
    links_.table().close_all();
    bundles_.stop();
    pacer_.stop();
    if (paging_) paging_->stop();
    shutdown_.cancel_work();
    kept_.clear();
    host_->stop();
    writes_.stop();
    parts_.audits->stop();
    writers_.wake_writers();
}

// Each area of the member that stops comes here. The first one gives the cause.
void driver::note_failure(const error& why) {
    const bool has_remedy = why.detail.ends_with(unreadable_block::remedy);
    options_.failure->set(
        has_remedy
            ? why
            : error{errc::io_failed,
                    why.detail + ". The replica has stopped: repair its disk, and open it again"});
}

void driver::report_failure() {
    if (!on_failure_) return;
    calls().add([callback = std::exchange(on_failure_, {}),
                 cause = options_.failure->why_closed()] { callback(cause); });
}

void driver::fatal(const error& why) {
    if (shutdown_.closed()) return;
    // Set before the core closes, so that callers who get the lock after that see it.
    note_failure(why);
    const error cause = options_.failure->why_closed();
    core_->basics.readers.shut();
    shutdown_.begin_close();
    ends_at_exit ends{shutdown_};
    parts_.environment.events.on({severity::error, "replica.stopped", to_string(cause)});
    report_failure(); // behind the event, because the program may end there
    host_->resign(true);
    std::vector<effect> rest = close_core();
    stop();
    host_->abandon(why);
    if (paging_) paging_->close();
    // Whoever waits is notified; nothing is logged or sent any more.
    refuse_waiters(rest, cause);
    shutdown_.answer_waiters(fail(cause));
    if (parts_.on_fatal) parts_.on_fatal(why);
}

} // namespace weft
