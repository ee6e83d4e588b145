// How a driver ends: cleanly, as if killed, or because its disk failed.
#include "replica/afresh/mender.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/primary/elector.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {
namespace {

struct set_at_end {
    std::atomic<bool>& what;
    ~set_at_end() { what = true; }
};

} // namespace

// This driver borrows the member's log and identity, and never uses them.
driver::driver(driver& member, replica_options options, std::unique_ptr<area_ties> ties)
    : core_(std::make_unique<core>(options, 0)),
      parts_{member.parts_.environment, member.parts_.transports, std::move(ties)},
      options_(std::move(options)), calls_(member.calls_), connections_(options_.buffer_bytes_max),
      writes_(member.writes_, write_order::idle{}) {
    core_->basics.readers.shut();
    closing_.closed = closing_.ended = true;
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

error driver::why_closed() const {
    if (closing_.closed && ties().why_closed) return *ties().why_closed;
    if (!home_.left()) return {errc::closed, "the replica is closed"};
    return {errc::closed,
            "this process was made by fork(), and the replica runs only in the process that "
            "opened it; open replicas after the fork"};
}

result<void> driver::close() {
    if (closing_.closed) return {};
    // Called from a callback: the remaining effects are performed before the close.
    if (performing_ || (area().empty() && ties().all->performs())) {
        parts_.environment.run.post([self = shared_from_this()] { (void)self->close(); });
        return {};
    }
    ties().all->before_close(*this);
    if (closing_.closed)
        return fail(errc::io_failed, "the disk failed while the areas were closed");
    closing_.closing_thread = std::this_thread::get_id();
    core_->basics.readers.shut();
    closing_.closed = true;
    result<void> outcome = end();
    ties().all->after_close(*this, outcome);
    closing_.ended = true;
    for (const auto& callback : std::exchange(closing_.close_waiters, {})) callback(outcome);
    closing_.closing_thread = std::thread::id();
    return outcome;
}

void driver::finish(std::function<void(result<void>)> done) {
    if (closing_.closed) return done({});
    closing_.close_waiters.push_back(std::move(done));
    if (closing_.finishing.exchange(true)) return;
    elector_->stop(true); // a replica that takes no writes cannot be the primary
    auto close_soon = [weak = weak_from_this()] {
        auto self = weak.lock();
        if (self) self->parts_.environment.run.post([self] { (void)self->close(); });
    };
    if (options_.close_ms_max == 0) return close_soon();
    instant last = now().after_ms(static_cast<std::int64_t>(options_.close_ms_max));
    closing_.time_limit = run().make_timer(close_soon);
    closing_.time_limit->set(last);
    // Each piece of work holds this pointer until it is done. The last one to release it closes the driver.
    std::shared_ptr<void> waited_for(nullptr, [close_soon](void*) { close_soon(); });
    for (const auto& begin : closing_.before_close)
        begin([held = waited_for]() mutable { held.reset(); });
    with_core([&](core& c) {
        c.wait_for_linked(now(), last, [held = std::move(waited_for)](const result<void>&) {});
    });
}

result<void> driver::end() {
    elector_->stop(true);
    writes_.stop();
    auto [last, who] = on_loop([this] {
        auto effects = core_->close();
        return std::pair(std::move(effects), core_->identity());
    });
    perform(std::move(last));
    auto written = writes_.write_all_now();
    stop();
    if (!written) return written; // also where no space was left for the identity
    if (auto done = parts_.log->close_clean(); !done) return done;
    return parts_.identities->store(who);
}

void driver::abandon() {
    stop();
    if (area().empty()) ties().all->abandon(std::nullopt);
}

void driver::stop() {
    core_->basics.readers.shut();
    closing_.closed = true;
    elector_->stop(false);
    listeners_.clear();
    connections_.close_all();
    bundles_.stop();
    pace_.at_deadline.reset();
    pace_.after_gathering.reset();
    closing_.time_limit.reset();
    closing_.before_close.clear();
    kept_.clear();
    if (parts_.mends) parts_.mends->stop();
    writes_.stop();
    parts_.audits->stop();
    wake_writers();
}

void driver::fatal(const error& why) {
    // Set before the core closes, so that callers who get the lock after that see it.
    if (closing_.closed) return;
    closing_.closing_thread = std::this_thread::get_id();
    core_->basics.readers.shut();
    closing_.closed = true;
    set_at_end ends{closing_.ended};
    parts_.environment.events.on({severity::error, "replica.stopped", to_string(why)});
    elector_->stop(true);
    std::vector<effect> rest = on_loop([this] { return core_->close(); });
    stop();
    if (area().empty()) ties().all->abandon(why);
    // Whoever waits is told; nothing is logged or sent any more.
    for (effect& e : rest) {
        if (auto* waiting = std::get_if<answer>(&e)) waiting->callback(fail(why));
    }
    for (const auto& callback : std::exchange(closing_.close_waiters, {})) callback(fail(why));
    if (parts_.on_fatal) parts_.on_fatal(why);
}

} // namespace weft
