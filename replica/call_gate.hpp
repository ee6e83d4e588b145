#pragma once
#include <atomic>
#include <mutex>
#include <thread>
#include <utility>

namespace weft {

// Calls of one callback of the application, which may end them from any thread and then free what it uses.
class call_gate {
public:
    template <class Call>
    void pass(Call call) {
        std::lock_guard hold(calling_);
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
    // For a callback that calls the application several times: whether the application has ended the call
    // that this thread is in.
    [[nodiscard]] static bool has_ended_this_call() {
        return running != nullptr && running->ended_;
    }
    void end() { ended_ = true; } // no call begins any more
    // For the call that runs; inside of that at once.
    void wait() {
        if (caller_ != std::this_thread::get_id()) std::lock_guard until_it_returned(calling_);
    }

private:
    static inline thread_local const call_gate* running = nullptr;

    std::mutex calling_;
    std::atomic<std::thread::id> caller_;
    std::atomic<bool> ended_{false};
};

} // namespace weft
