// How a driver ends: cleanly, as if killed, or because its disk failed.
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/member_services.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/checkpointer.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {
namespace {

struct ends_at_exit {
    shutdown_state& shutdown;
    ~ends_at_exit() { shutdown.mark_ended(); }
};

} // namespace

// This driver borrows the member's log and identity, and never uses them.
driver::driver(driver& member, replica_options options, std::unique_ptr<area_ties> ties)
    : core_(std::make_unique<core>(options, 0)),
      parts_{member.parts_.environment, member.parts_.transports, std::move(ties)},
      options_(std::move(options)), calls_(member.calls_), connections_(options_.buffer_bytes_max),
      writes_(member.writes_, write_order::idle{}) {
    core_->basics.readers.shut();
    shutdown_.mark_closed();
    shutdown_.mark_ended();
}

std::shared_ptr<driver> driver::refusing(const std::shared_ptr<driver>& member,
                                         std::string_view area, error why) {
    auto ties = std::make_unique<area_ties>();
    ties->member = member;
    ties->why_closed = std::move(why);
    replica_options options{.name = member->options_.name,
                            .area = area.empty() ? "*" : std::string(area)};
    return std::make_shared<driver>(*member, std::move(options), std::move(ties));
}

void driver::throw_unreadable() const { throw unreadable_block(why_closed()); }

error driver::why_closed() const {
    if (has_failed()) return options_.blocks->folder()->failure();
    if (shutdown_.closed() && ties().why_closed) return *ties().why_closed;
    if (!left_by_fork()) return {errc::closed, "the replica is closed"};
    return {errc::closed,
            "this process was made by fork(), and the replica runs only in the process that "
            "opened it; open replicas after the fork"};
}

result<void> driver::close() {
    if (shutdown_.closed()) return {};
    auto close_failed = [this] {
        fatal(why_closed());
        return fail(why_closed());
    };
    if (has_failed()) return close_failed();
    // Called from a callback: the remaining effects are performed before the close.
    if (performing_ || (common_ && common_->areas().performs())) {
        parts_.environment.run.post([self = shared_from_this()] { (void)self->close(); });
        return {};
    }
    run_replica_task([this] { ties().all->before_close(*this); });
    if (has_failed()) return close_failed();
    if (shutdown_.closed())
        return fail(errc::io_failed, "the disk failed while the areas were closed");
    core_->basics.readers.shut();
    shutdown_.begin_close();
    result<void> outcome = end();
    if (outcome && checkpoints_) checkpoints_->write_last(ties().all->finishing());
    close_blocks();
    // The record that the areas have gathered may lack this one's part of a change.
    if (!outcome && has_failed() && !common_ && parts_.on_fatal) parts_.on_fatal(outcome.error());
    ties().all->after_close(*this, outcome);
    shutdown_.complete(outcome);
    return outcome;
}

void driver::finish(std::function<void(result<void>)> done) {
    if (shutdown_.closed()) return done({});
    if (has_failed()) return done(close());
    if (!shutdown_.request(std::move(done))) return;
    stop_election(true); // a replica that takes no writes cannot be the primary
    auto close_soon = [weak = weak_from_this()] {
        auto self = weak.lock();
        if (self) self->parts_.environment.run.post([self] { (void)self->close(); });
    };
    if (options_.close_ms_max == 0) return close_soon();
    instant last = now().after_ms(static_cast<std::int64_t>(options_.close_ms_max));
    std::shared_ptr<void> pending = shutdown_.begin_work(run(), last, close_soon);
    with_core([&](core& c) {
        c.data.snapshots.await_overdue([pending](const result<snapshot_info>&) {});
        c.wait_for_linked(now(), last, [held = std::move(pending)](const result<void>&) {});
    });
}

result<void> driver::end() {
    if (common_) common_->contacts().save();
    stop_election(true);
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
    if (core_->data.history.objects().is_paged()) parts_.log->end_segment_at(parts_.log->end());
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

// Only once, because the area may be open again when this driver is destroyed. The common area comes last:
// it closes the folder, and the other areas pack keys into their files there until they have stopped.
void driver::close_blocks() {
    if (!std::exchange(checkpoints_, nullptr)) return;
    block_store& store = *options_.blocks;
    store.folder()->on_failure(store.prefix(), {});
    store.close();
    if (common_) store.folder()->close();
}

void driver::abandon() {
    stop();
    if (common_) common_->areas().abandon(std::nullopt);
    close_blocks();
}

void driver::stop_election(bool cleanly) {
    if (common_) common_->election().stop(cleanly);
}

void driver::stop() {
    core_->basics.readers.shut();
    shutdown_.mark_closed();
    stop_election(false);
    if (common_) common_->contacts().stop();
    listeners_.clear();
    connections_.close_all();
    bundles_.stop();
    pacer_.stop();
    if (checkpoints_) checkpoints_->stop();
    shutdown_.cancel_work();
    kept_.clear();
    if (parts_.mends) parts_.mends->stop();
    writes_.stop();
    parts_.audits->stop();
    writers_.wake_writers();
}

void driver::fatal(const error& why) {
    // Set before the core closes, so that callers who get the lock after that see it.
    if (shutdown_.closed()) return;
    core_->basics.readers.shut();
    shutdown_.begin_close();
    ends_at_exit ends{shutdown_};
    parts_.environment.events.on({severity::error, "replica.stopped", to_string(why)});
    stop_election(true);
    std::vector<effect> rest = close_core();
    stop();
    if (common_) common_->areas().abandon(why);
    close_blocks();
    // Whoever waits is notified; nothing is logged or sent any more.
    refuse_waiters(rest, why);
    shutdown_.answer_waiters(fail(why));
    if (parts_.on_fatal) parts_.on_fatal(why);
}

} // namespace weft
