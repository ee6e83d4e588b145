#pragma once
#include "base/env.hpp"
#include "base/result.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

namespace weft {

// How far the close of a driver has come, the work that must end before it, and who waits for it.
//
//   finishing   a clean close was requested. No local writes are taken; everything else goes on
//   closed      no event is handled any more, and every call answers `closed`
//   ended       the close is complete
//
// The queries are for any thread. Everything else is for the loop.
class shutdown_state {
public:
    using work = std::function<void(std::function<void()> over)>;
    using upkeep = std::function<void(std::shared_ptr<void> hold)>;
    using waiter = std::function<void(result<void>)>;

    [[nodiscard]] bool finishing() const { return finishing_; }
    [[nodiscard]] bool closed() const { return (stopped_ & by_close) != 0; }
    // A block could not be read. Calls are refused at once, and the loop then closes the driver.
    [[nodiscard]] bool failed() const { return (stopped_ & by_failure) != 0; }
    [[nodiscard]] bool refuses_calls() const { return stopped_ != 0; }
    void mark_failed() { stopped_ |= by_failure; } // from any thread
    [[nodiscard]] bool ended() const { return ended_; }
    // Whether this thread is in the middle of closing the driver.
    [[nodiscard]] bool is_closing_thread() const {
        return closing_thread_ == std::this_thread::get_id();
    }

    // Adds work that `begin_work` begins. The work calls `over` when it is done.
    void add_work(work what) { work_.push_back(std::move(what)); }
    // Sets work that comes before the replica is `finishing`.
    void set_upkeep(upkeep what) { upkeep_ = std::move(what); }
    // Calls `then` when that work is over.
    void after_upkeep(loop& run, std::function<void()> then);
    // `done` is called when the close is complete. Returns false if a close was requested before.
    [[nodiscard]] bool request(waiter done);
    // Begins all work. Calls `close` once all of it is over and the result is released, and `at_limit` at
    // `limit`.
    [[nodiscard]] std::shared_ptr<void> begin_work(loop& run, instant limit,
                                                   std::function<void()> at_limit,
                                                   const std::function<void()>& close);
    void cancel_work();

    void mark_closed() { stopped_ |= by_close; }
    // As mark_closed, by the thread that then performs the close.
    void begin_close();
    void mark_ended() { ended_ = true; }
    void answer_waiters(const result<void>& outcome);
    // The end of what begin_close began: marks the close as ended, and answers the waiters.
    void complete(const result<void>& outcome);

private:
    static constexpr std::uint8_t by_close = 1;
    static constexpr std::uint8_t by_failure = 2;

    std::atomic<bool> finishing_{false};
    std::atomic<std::uint8_t> stopped_{0};
    std::atomic<bool> ended_{false};
    std::atomic<std::thread::id> closing_thread_;
    std::unique_ptr<timer> time_limit_;
    upkeep upkeep_;
    std::vector<work> work_;
    std::vector<waiter> waiters_;
};

} // namespace weft
