#pragma once
#include <utility>

namespace weft {

// A stretch of work in which one thread may ask strategies about many conflicts. An interpreter keeps its
// lock for the whole pass, because each taking can wait milliseconds for a busy thread. So inside a pass
// the thread must wait for nothing that a thread inside a strategy can hold. Passes nest.
class decision_pass {
public:
    decision_pass() { ++depth; }
    ~decision_pass() {
        if (--depth == 0 && pending_end != nullptr) std::exchange(pending_end, nullptr)();
    }
    decision_pass(const decision_pass&) = delete;
    decision_pass& operator=(const decision_pass&) = delete;

    // Has `function` called when this thread's outermost pass ends. False if there is no pass, or if it
    // has another function already.
    [[nodiscard]] static bool call_at_end(void (*function)()) {
        if (depth == 0 || (pending_end != nullptr && pending_end != function)) return false;
        pending_end = function;
        return true;
    }

private:
    static inline thread_local unsigned depth = 0;
    static inline thread_local void (*pending_end)() = nullptr;
};

} // namespace weft
