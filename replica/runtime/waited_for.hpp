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

} // namespace weft
