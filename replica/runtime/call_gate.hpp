#pragma once
#include "base/thread_safety.hpp"

#include <atomic>
#include <thread>
#include <utility>

namespace weft {

// Guards the calls of one callback of the application. Any thread may `end` the calls and `wait`; after that
// it may free what the callback uses.
class call_gate {
public:
    template <class Call>
    void pass(Call call) {
        mutex_lock hold(calling_);
        struct caller {
            call_gate& gate;
            const call_gate* outer;
            explicit caller(call_gate& of) : gate(of), outer(std::exchange(running, &of)) {
                gate.caller_ = std::this_thread::get_id();
            }
            caller(const caller&) = delete;
            caller& operator=(const caller&) = delete;
            ~caller() {
                gate.caller_ = std::thread::id();
                running = outer;
            }
        } here(*this);
        if (!ended_) call();
    }
    // Whether `end` was called on the gate whose call this thread is in. For callbacks that call the
    // application several times.
    [[nodiscard]] static bool has_ended_this_call() {
        return running != nullptr && running->ended_;
    }
    void end() { ended_ = true; } // no call begins any more
    // Waits until the running call has returned. Inside that call it returns at once.
    void wait() {
        if (caller_ != std::this_thread::get_id()) mutex_lock until_it_returned(calling_);
    }

private:
    static inline thread_local const call_gate* running = nullptr;

    checked_mutex calling_;
    std::atomic<std::thread::id> caller_;
    std::atomic<bool> ended_{false};
};

} // namespace weft
