#pragma once
#include "base/env.hpp"
#include "base/idle_thread.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace weft {

// True while a blocking call begins the work that it then waits for. The answer must not go through the
// application's own loop, because that loop may be the one that waits.
// It is not inline, so that all of weft's libraries share it.
[[nodiscard]] bool& caller_waits();

// Calls `start` with a callback that the loop will call once, and waits for that answer. `caller` stands for
// this thread. `why_unanswered` replaces the usual error for a callback that is never called.
template <class Outcome, class Start>
Outcome waited_for(Start start,
                   const std::shared_ptr<idle_thread>& caller = std::make_shared<idle_thread>(),
                   const std::function<error()>& why_unanswered = {}) {
    auto outcome = std::make_shared<std::optional<Outcome>>();
    // The wait ends, too, if whoever should answer is destroyed.
    std::shared_ptr<void> asked(nullptr, [caller](void*) { caller->end(); });
    caller_waits() = true;
    start([outcome, caller, asked = std::move(asked)](Outcome what) {
        *outcome = std::move(what);
        caller->end();
    });
    caller_waits() = false;
    caller->wait();
    if (*outcome) return std::move(**outcome);
    if (why_unanswered) return fail(why_unanswered());
    return fail(errc::closed, "the replica's loop ended before it answered");
}

// The blocking form of a call that takes a callback. `engine` is a driver or an engine_port, and the call
// is refused where its `may_wait` refuses.
template <class Outcome, class Engine, class Start>
result<Outcome> blocking_call(Engine& engine, Start start,
                              const std::function<error()>& why_unanswered = {}) {
    const result<loop*> to_run = engine.may_wait();
    if (!to_run) return fail(to_run.error());
    const auto caller = std::make_shared<idle_thread>();
    return waited_for<result<Outcome>>(
        [&](auto answer) {
            start(std::move(answer));
            if (*to_run == nullptr) return;
            caller_waits() = false; // the loop's tasks begin work of their own
            (*to_run)->run_for_caller([&] { return caller->has_ended(); });
        },
        caller, why_unanswered);
}

} // namespace weft
