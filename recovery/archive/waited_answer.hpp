#pragma once
#include "replica/runtime/engine_port.hpp"

#include <future>

namespace weft {

// Calls `start` with a function that takes an answer, once, on the loop, and waits for that answer. closed if
// none ever comes, because the replica closed before.
template <class Outcome, class Start>
[[nodiscard]] result<Outcome> waited_answer(engine_port& engine, Start start) {
    const result<loop*> to_run = engine.may_wait();
    if (!to_run) return fail(to_run.error());
    auto answered = std::make_shared<std::promise<result<Outcome>>>();
    auto outcome = answered->get_future();
    engine_port::begin_awaited([&] {
        start([answered = std::move(answered)](result<Outcome> how) {
            answered->set_value(std::move(how));
        });
    });
    if (*to_run != nullptr)
        (*to_run)->run_for_caller(
            [&] { return outcome.wait_for(std::chrono::seconds(0)) == std::future_status::ready; });
    try {
        return outcome.get();
    } catch (const std::future_error&) { // the function is gone, and its promise broken
        return fail(engine.why_closed());
    }
}

} // namespace weft
