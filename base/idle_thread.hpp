#pragma once
#include "base/before_wait.hpp"

#include <atomic>

namespace weft {

// A thread that waits for an answer.
class idle_thread {
public:
    // The answer is there. From any thread, any number of times.
    void end() {
        ended_ = 1;
        ended_.notify_one();
    }
    // Blocks until the answer is there.
    void wait() const {
        announce_wait();
        // ThreadSanitizer does not see the load that ends a wait inside the standard library.
        while (!has_ended()) ended_.wait(0);
    }
    [[nodiscard]] bool has_ended() const { return ended_ != 0; }

private:
    std::atomic<unsigned> ended_{0}; // the size for which the system has a wait
};

} // namespace weft
