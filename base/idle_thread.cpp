#include "base/idle_thread.hpp"

#include "base/before_wait.hpp"

#include <utility>

namespace weft {

bool idle_thread::give(std::function<void()>& work) {
    unsigned untouched = 0;
    if (!state_.compare_exchange_strong(untouched, given)) return false;
    work_ = std::move(work);
    state_ |= ready;
    state_.notify_one();
    return true;
}

void idle_thread::end() {
    state_ |= ended;
    state_.notify_one();
}

bool idle_thread::wait() {
    announce_wait();
    for (;;) {
        unsigned now = state_;
        if ((now & ready) != 0 && !work_done_) {
            std::exchange(work_, nullptr)();
            work_done_ = true;
            return false;
        }
        if ((now & ended) != 0 && (work_done_ || (now & given) == 0)) return true;
        state_.wait(now);
    }
}

} // namespace weft
