// The waits of a commit.
#include "base/limits.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/caller_sync.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <mutex>
#include <optional>
#include <utility>

namespace weft {
namespace {

// The change was made, so its error must not read like the refusal of a write.
error why_closed(const std::shared_ptr<driver>& engine) {
    error out = engine ? engine->why_closed() : error{errc::closed, "the replica is closed"};
    out.detail += "; outcome unknown, not rolled back";
    return out;
}

} // namespace

void commit::when(ack_level level, std::int64_t timeout_ms,
                  std::function<void(result<void>)> done) const {
    if (beyond_ && level.what > ack_level::kind::disk) {
        done = [beyond = beyond_, level, timeout_ms, done = std::move(done),
                is_blocking = caller_waits()](const result<void>& reached) {
            if (!reached) return done(reached);
            const bool outer = std::exchange(caller_waits(), is_blocking);
            (*beyond)(level, timeout_ms, done);
            caller_waits() = outer;
        };
    }
    if (!others_) return when_part(level, timeout_ms, std::move(done));
    struct gathered {
        std::mutex mutex;
        std::size_t left = 0;
        result<void> outcome; // the first failure
    };
    auto all = std::make_shared<gathered>();
    all->left = 1 + others_->size();
    auto gather = [all, done = std::move(done)](result<void> one) {
        std::unique_lock hold(all->mutex);
        if (all->outcome) all->outcome = std::move(one);
        if (--all->left > 0) return;
        hold.unlock();
        done(all->outcome);
    };
    when_part(level, timeout_ms, gather);
    for (const commit& part : *others_) part.when_part(level, timeout_ms, gather);
}

void commit::when_part(ack_level level, std::int64_t timeout_ms,
                       std::function<void(result<void>)> done) const {
    auto engine = driver_.lock();
    if (!engine) return done(fail(why_closed(engine)));
    if (engine->calls().waiting() >= limits::waiters_max) {
        return done(fail(errc::over_limit,
                         "too many callbacks are queued, so this call does not wait; the "
                         "change is made, but its durability is unknown"));
    }
    done = engine->outward(std::move(done));
    const auto waits = engine->with_open_core([&](core& c) -> result<void> {
        // The driver's clock exists as long as the replica is open.
        c.wait({first_, end_, stamp_}, level, engine->now().after_ms(timeout_ms), std::move(done));
        return {};
    });
    if (!waits) done(fail(why_closed(engine)));
}

result<void> commit::wait(ack_level level, std::int64_t timeout_ms) const {
    if (level.what == ack_level::kind::memory) return {};
    auto engine = driver_.lock();
    if (!engine || engine->closed()) return fail(why_closed(engine));
    const result<loop*> to_run = engine->may_wait();
    if (!to_run) return fail(engine->closed() ? why_closed(engine) : to_run.error());
    const bool may_sync = engine->is_common() && end_ > first_.counter && !others_ &&
                          timeout_ms >= limits::caller_sync_wait_ms_min;
    if (*to_run == nullptr) engine.reset();
    if (may_sync && sync_as_caller(driver_, {first_.replica, end_ - 1}) &&
        level.what == ack_level::kind::disk)
        return {};
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): `when` takes the callback over
    auto start = [&](auto answer) { when(level, timeout_ms, std::move(answer)); };
    return engine ? blocking_call<void>(*engine, start) : waited_for<result<void>>(start);
}

} // namespace weft
