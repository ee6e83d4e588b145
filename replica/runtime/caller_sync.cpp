#include "replica/runtime/caller_sync.hpp"

#include "base/before_wait.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <optional>

namespace weft {
namespace {

// Under the lock.
std::optional<run_log::begun_sync> append_and_begin_sync(driver& engine, core& c) {
    if (engine.loop_writes() || !c.data.durability.may_sync_now()) return std::nullopt;
    c.data.history.seal();
    const auto runs = c.basics.step.runs_for_caller();
    auto begun = runs ? engine.log().append_and_begin_sync(*runs, c.data.history.tail().end())
                      : std::nullopt;
    if (!begun) return std::nullopt;
    c.basics.step.drop_appends();
    c.data.durability.begin_sync();
    return begun;
}

} // namespace

bool& caller_waits() {
    thread_local bool waits = false;
    return waits;
}

bool sync_as_caller(const std::weak_ptr<driver>& of, dot last) {
    announce_wait();
    std::shared_ptr<driver> engine = of.lock();
    if (!engine) return false;
    std::optional<run_log::begun_sync> begun;
    const auto was_durable = engine->with_open_core([&](core& c) -> result<bool> {
        if (c.data.durability.is_durable(last)) return true;
        begun = append_and_begin_sync(*engine, c);
        return false;
    });
    if (!begun) return was_durable.value_or(false);

    engine.reset(); // another thread may destroy the replica meanwhile, and then its loop
    const result<void> synced = begun->finish();
    engine = of.lock();
    if (!engine) return synced.has_value();
    const log_index durable_end = engine->log().end_sync(*begun, synced);
    return engine
        ->with_open_core([&](core& c) -> result<bool> {
            c.on_synced(durable_end);
            c.basics.step.again();
            return c.data.durability.is_durable(last);
        })
        .value_or(synced.has_value());
}

} // namespace weft
