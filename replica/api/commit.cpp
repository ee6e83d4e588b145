// The waits of a commit.
#include "base/idle_thread.hpp"
#include "base/limits.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <mutex>
#include <optional>
#include <utility>

namespace weft {
namespace {

error why_closed(const std::shared_ptr<driver>& engine) {
    return engine ? engine->why_closed() : error{errc::closed, "the replica is closed"};
}

// Tells `done` when the change is acknowledged. `also` is called with the core, under the same lock.
template <class Also>
void ask(driver& engine, const core::committed& change, ack_level level, std::int64_t timeout_ms,
         std::function<void(result<void>)> done, Also also) {
    auto waits = engine.with_open_core([&](core& c) -> result<void> {
        // The driver's clock exists as long as the replica is open.
        instant deadline = engine.now().after_ms(timeout_ms);
        c.wait(change, level, deadline, std::move(done));
        also(c);
        return {};
    });
    if (!waits) done(waits);
}

} // namespace

void commit::when(ack_level level, std::int64_t timeout_ms,
                  std::function<void(result<void>)> done) const {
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
    ask(*engine, {first_, end_, stamp_}, level, timeout_ms, engine->outward(std::move(done)),
        [](const core&) {});
}

result<void> commit::wait(ack_level level, std::int64_t timeout_ms) const {
    if (level.what == ack_level::kind::memory) return {};
    auto engine = driver_.lock();
    if (!engine || engine->closed()) return fail(why_closed(engine));
    const result<loop*> to_run = engine->may_wait();
    if (!to_run) return fail(to_run.error());
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): `when` takes the callback over
    auto start = [&](auto answer) { when(level, timeout_ms, std::move(answer)); };
    if (*to_run != nullptr) return blocking_call<void>(*engine, start);
    if (others_) {
        engine.reset();
        return waited_for<result<void>>(start);
    }
    core::committed change{first_, end_, stamp_};
    bool lent = level.what == ack_level::kind::disk && timeout_ms >= limits::lent_wait_ms_min;
    auto caller = std::make_shared<idle_thread>();
    std::optional<durability::sync_needed> needed;
    run_log::shared_end synced;
    return waited_for<result<void>>(
        [&](auto answer) {
            auto asked = std::exchange(engine, nullptr);
            ask(*asked, change, level, timeout_ms, std::move(answer), [&](const core& c) {
                if (!lent) return;
                needed = c.needed_for(change);
                synced = asked->log().synced_end();
                if (needed && synced) asked->files().lend(caller, needed->next);
            });
        },
        caller, [&] { return synced->load() >= needed->end; });
}

} // namespace weft
