#pragma once
#include <atomic>
#include <functional>

namespace weft {

// A thread that waits for an answer. While it waits, another thread may give it one piece of work. That saves
// waking a third thread for the work.
class idle_thread {
public:
    // Hands `work` to the waiting thread. False if that thread was given work before, or has its answer: then
    // `work` is untouched.
    [[nodiscard]] bool give(std::function<void()>& work);
    // The answer is there. From any thread, any number of times.
    void end();
    // Blocks. Returns false after it has run the work that was given, and true when the answer is there.
    [[nodiscard]] bool wait();
    // Whether the answer is there.
    [[nodiscard]] bool has_ended() const { return (state_ & ended) != 0; }

private:
    // Bits of state_.
    static constexpr unsigned given = 1; // a caller of `give` has claimed work_
    static constexpr unsigned ready = 2; // that caller has stored work_
    static constexpr unsigned ended = 4;

    std::atomic<unsigned> state_{0};
    std::function<void()> work_; // only the waiting thread takes it
    bool work_done_ = false;
};

} // namespace weft
