#pragma once
#include "base/descriptors.hpp"
#include "base/result.hpp"
#include "base/thread_safety.hpp"
#include "replica/runtime/call_gate.hpp"
#include "replica/runtime/loop_first_mutex.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace weft {

// A call that holds the lock may run a function of the application, and that function may call the replica
// again. Such inner calls leave their results for the outer call here.
struct left_inside {
    // Why the first inner call was refused. Often nobody reads the answer of an inner call, so the outer one
    // fails.
    std::optional<error> refused;
    // Subscriptions that inner calls ended. The outer call waits for their callbacks once it gave the lock
    // back, because a callback may need the lock.
    std::vector<std::shared_ptr<call_gate>> ended;

    left_inside() = default;
    left_inside(const left_inside&) = delete;
    left_inside& operator=(const left_inside&) = delete;
    ~left_inside() { // without the lock
        for (const auto& one : ended) one->wait();
    }
};

// The lock of a core. Knows which caller holds it, so that a call from inside a transaction does not take it
// again. In a child that fork() made the lock must not be used: the thread that held it may be missing.
class WEFT_CAPABILITY("mutex") core_lock {
public:
    // For callers. The bodies are not analysed, because a child of fork() keeps the mutex locked.
    void enter() WEFT_ACQUIRE() WEFT_NO_THREAD_SAFETY_ANALYSIS {
        mutex_.lock();
        holder_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    }
    void leave() WEFT_RELEASE() WEFT_NO_THREAD_SAFETY_ANALYSIS {
        left_ = nullptr;
        holder_.store({}, std::memory_order_relaxed);
        if (!home_.left())
            mutex_.unlock(); // else the holder forked: the loop's work is the parent's
    }
    // For the loop: see loop_first_mutex.
    template <class Work>
    void run_for_loop(Work work) {
        mutex_.run_for_loop(std::move(work));
    }

    [[nodiscard]] bool is_held_by_this_thread() const {
        return holder_.load() == std::this_thread::get_id() && !home_.left();
    }
    [[nodiscard]] bool is_in_forked_child() const { return home_.left(); }

    // For the holder: inner calls leave their results in `where`, until `leave`.
    void leave_in(left_inside& where) { left_ = &where; }
    [[nodiscard]] left_inside* left() const { return left_; } // null: the outer call wants nothing

private:
    home_process home_;
    loop_first_mutex mutex_;
    std::atomic<std::thread::id>
        holder_; // needs no order: a thread only compares it with its own id
    left_inside* left_ = nullptr;
};

} // namespace weft
