#pragma once
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace weft {

// A mutex that callers of many threads share with one thread, the loop's. The loop comes before all callers
// who wait. If a caller holds the mutex, that caller does the loop's work, too, before giving the mutex back.
// So a caller who takes the mutex again and again does not starve the loop, and need not sleep until the loop
// woke up.
class loop_first_mutex {
public:
    void lock() { // of callers
        if (!callers_.try_lock()) wait_for_callers();
        std::uint32_t now = 0;
        if (!word_.compare_exchange_strong(now, held)) wait_for_loop();
    }
    void unlock() {
        std::uint32_t now = held;
        if (!word_.compare_exchange_strong(now, 0)) work_for_loop();
        callers_.unlock();
    }
    // Runs `work` with the mutex held, in this thread or in a caller's, and returns when it is done.
    template <class Work>
    void run_for_loop(Work work) {
        run_for_loop(task{[](void* what) { (*static_cast<Work*>(what))(); }, &work});
    }
    // Whether the loop, or a caller who fell asleep, waits for the one who holds the mutex.
    [[nodiscard]] bool is_wanted() const { return (word_ & (has_work | caller_sleeps)) != 0; }

private:
    // Bits of word_.
    static constexpr std::uint32_t held = 1;
    static constexpr std::uint32_t has_work = 2; // of the loop, for the caller who holds the mutex
    static constexpr std::uint32_t caller_sleeps = 4; // until the loop hands the mutex over

    struct task {
        void (*run)(void*) = nullptr;
        void* what = nullptr;
    };
    enum class progress : std::uint8_t {
        waits,
        sleeps,
        done
    }; // of work that a caller does for the loop

    void run_for_loop(task work) noexcept;
    void wait_for_callers();
    void wait_for_loop();
    void work_for_loop() noexcept;
    template <class Until>
    void fall_asleep(Until until);
    void wake();

    std::mutex callers_; // locked by the caller who holds the mutex or is the next to get it
    std::atomic<std::uint32_t> waiting_{0}; // how many callers wait for callers_
    std::atomic<std::uint32_t> word_{0};
    task work_;
    std::atomic<progress> loop_{progress::done};
    // Of the loop or of the next caller: never do both sleep.
    std::mutex sleeping_;
    std::condition_variable woken_;
};

} // namespace weft
