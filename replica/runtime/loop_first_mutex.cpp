#include "replica/runtime/loop_first_mutex.hpp"

#include "replica/state/processor_pause.hpp"

namespace weft {
namespace {

// Most hold the mutex for a few microseconds, which is less than a thread needs to fall asleep and wake up.
// So others look again for about that long. Longer is in vain where the holder waits for this very processor.
constexpr int spins_max = 100;
// Of callers who wait for each other: how often they look, and how many pauses lie between two looks.
constexpr int caller_spins = 48;
constexpr int pauses_per_spin = 512;

} // namespace

// Each look takes the mutex's memory from the thread that holds it, and each turn takes everything that the
// mutex guards. So looks are far apart: one thread has several turns in a row, and then another one has.
// Only the first waiting caller looks. Others sleep at once, so they keep no processor from the holder.
void loop_first_mutex::wait_for_callers() {
    bool is_first = waiting_.fetch_add(1, std::memory_order_relaxed) == 0;
    bool is_locked = false;
    for (int spin = 0; is_first && !is_locked && spin < caller_spins; ++spin) {
        for (int i = 0; i < pauses_per_spin; ++i) pause_processor();
        is_locked = callers_.try_lock();
    }
    if (!is_locked) callers_.lock();
    waiting_.fetch_sub(1, std::memory_order_relaxed);
}

void loop_first_mutex::wait_for_loop() {
    for (int i = 0;; ++i) {
        std::uint32_t now = word_;
        if (now == 0) {
            if (word_.compare_exchange_strong(now, held)) return;
        } else if (i < spins_max) {
            pause_processor();
        } else if (word_.compare_exchange_strong(now, held | caller_sleeps)) {
            return fall_asleep([this] { return word_ != (held | caller_sleeps); });
        }
    }
}

void loop_first_mutex::work_for_loop() noexcept {
    work_.run(work_.what);
    word_ = 0;
    if (loop_.exchange(progress::done) == progress::sleeps) wake();
}

void loop_first_mutex::run_for_loop(task work) noexcept {
    work_ = work;
    loop_ = progress::waits;
    for (;;) {
        std::uint32_t now = 0;
        if (word_.compare_exchange_strong(now, held)) {
            work.run(work.what);
            now = held;
            if (word_.compare_exchange_strong(now, 0)) return;
            word_ = held; // by the caller who sleeps
            return wake();
        }
        if (word_.compare_exchange_strong(now, held | has_work)) break;
    }
    for (int i = 0; i < spins_max; ++i) {
        if (loop_ == progress::done) return;
        pause_processor();
    }
    progress now = progress::waits;
    if (loop_.compare_exchange_strong(now, progress::sleeps))
        fall_asleep([this] { return loop_ == progress::done; });
}

// std::atomic::wait would first give way to other busy threads, which can take milliseconds.
template <class Until>
void loop_first_mutex::fall_asleep(Until until) {
    std::unique_lock hold(sleeping_);
    woken_.wait(hold, until);
}

void loop_first_mutex::wake() {
    {
        std::lock_guard asleep_by_now(sleeping_);
    }
    woken_.notify_one();
}

} // namespace weft
