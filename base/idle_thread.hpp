#pragma once
#include <atomic>
#include <functional>

namespace weft {

// A thread that waits for an answer. Until it comes, another thread may give it one piece of work. So two
// threads take turns where a third would have to wake up.
class idle_thread {
public:
    // False if this thread had work already, or waits no more: then `work` is as it was.
    [[nodiscard]] bool give(std::function<void()>& work);
    // The answer is there. From any thread, any number of times.
    void end();
    // Returns true once the answer is there, and before that false once the work that was given is done.
    [[nodiscard]] bool wait();

private:
    // Bits of state_.
    static constexpr unsigned given = 1; // work_ belongs to who gives it
    static constexpr unsigned ready = 2; // work_ is there
    static constexpr unsigned ended = 4;

    std::atomic<unsigned> state_{0};
    std::function<void()> work_; // only the waiting thread takes it
    bool work_done_ = false;
};

} // namespace weft
