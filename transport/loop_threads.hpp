#pragma once
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace weft {

// Two threads that share two duties: the loop, and the calls of the application, which may take as long as
// they like.
//
//   quick calls   the loop's thread makes them between two tasks of the loop. No other thread has to wake up
//   a slow call   the second thread, which watches, takes the loop over. The first one stays with the calls
//   after that    calls are left to the thread that does not have the loop, until they are quick again
//
// Only one thread at a time has the loop, and only one makes calls.
class loop_threads {
public:
    // `run` runs the loop until it is stopped. Exceptions of its tasks come out of `run`, which may then be
    // called again, also by another thread. `post` adds a task to the loop.
    loop_threads(std::function<void()> run, std::function<void(std::function<void()>)> post)
        : run_(std::move(run)), post_(std::move(post)) {}

    // Gives the loop to the calling thread. Returns once the loop was stopped.
    void run();
    // Has one of the two threads call the application. From any thread.
    void call(std::function<void()> what);
    // No call begins after this. Call it on the loop, before the loop is stopped.
    void stop();
    // Waits until the second thread has ended. Call it after `stop`, and not from one of the two threads.
    void join();

    [[nodiscard]] bool has_loop() const { return loop_owner_ == std::this_thread::get_id(); }
    [[nodiscard]] bool is_calling() const { return caller_ == std::this_thread::get_id(); }

private:
    enum class duty : std::uint8_t { none, loop, calls };
    struct replaced {}; // another thread has the loop now

    void work(duty first);
    [[nodiscard]] duty wait_for_duty();
    [[nodiscard]] bool has_duty() const;
    [[nodiscard]] duty watch(std::unique_lock<std::mutex>& hold);
    void call_between_tasks();
    void make_calls(std::unique_lock<std::mutex>& hold);

    std::function<void()> run_;
    std::function<void(std::function<void()>)> post_;
    std::thread second_; // made with the first call

    std::mutex mutex_; // guards all members below
    std::condition_variable changed_;
    std::deque<std::function<void()>> waiting_;
    // The thread that has the loop. Nobody while that thread makes calls, so that the other may take the
    // loop.
    std::atomic<std::thread::id> loop_owner_;
    std::atomic<std::thread::id> caller_; // the thread that makes calls
    bool posted_ = false;                 // a task of the loop will look at waiting_
    bool calls_off_loop_ = false;         // calls are left to the thread without the loop
    bool watcher_sleeps_ = false;         // the thread without the loop sleeps until it is notified
    bool stopped_ = false;
    std::uint64_t rounds_ = 0;     // how often the loop's thread began to make calls
    std::uint64_t calls_made_ = 0; // calls
    unsigned quick_in_a_row_ = 0;  // counted while calls_off_loop_
};

} // namespace weft
