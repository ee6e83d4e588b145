#pragma once
#include "base/idle_thread.hpp"
#include "replica/runtime/driver.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace weft {

// Calls `start` with a callback that the loop will call once, and waits for that answer. `caller` stands for
// this thread, which may be given work while it waits. After such work, `known` says whether the wait has
// succeeded by that.
template <class Outcome, class Start>
Outcome waited_for(Start start,
                   const std::shared_ptr<idle_thread>& caller = std::make_shared<idle_thread>(),
                   const std::function<bool()>& known = {}) {
    auto outcome = std::make_shared<std::optional<Outcome>>();
    // The wait ends, too, if whoever should answer is destroyed.
    std::shared_ptr<void> asked(nullptr, [caller](void*) { caller->end(); });
    driver::caller_waits() = true;
    start([outcome, caller, asked = std::move(asked)](Outcome what) {
        *outcome = std::move(what);
        caller->end();
    });
    driver::caller_waits() = false;
    while (!caller->wait()) {
        if (known()) return {};
    }
    if (*outcome) return std::move(**outcome);
    return fail(errc::closed, "the replica's loop ended before it answered");
}

// The blocking form of a call that takes a callback. It is refused where driver::may_wait refuses.
template <class Outcome, class Start>
result<Outcome> blocking_call(driver& engine, Start start) {
    const result<loop*> to_run = engine.may_wait();
    if (!to_run) return fail(to_run.error());
    const auto caller = std::make_shared<idle_thread>();
    return waited_for<result<Outcome>>(
        [&](auto answer) {
            start(std::move(answer));
            if (*to_run == nullptr) return;
            driver::caller_waits() = false; // the loop's tasks begin work of their own
            (*to_run)->run_for_caller([&] { return caller->has_ended(); });
        },
        caller);
}

} // namespace weft
