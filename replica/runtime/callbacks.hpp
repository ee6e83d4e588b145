#pragma once
#include "base/env.hpp"
#include "base/thread_safety.hpp"
#include "replica/step/effect.hpp"

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <variant>
#include <vector>

namespace weft {

// Calls the callbacks of an application, one after the other and in the order in which they were added, so
// that the replica never waits for one.
//
//   where     through loop::call_application, and then through replica_options::callbacks if that is set
//   events    the bytes of waiting change and conflict events are counted. If too many wait, the core keeps
//             only the keys of further events (replica/step/subscribers)
//   throws    what a callback throws is reported, and the next one is called
class callbacks : public std::enable_shared_from_this<callbacks> {
public:
    using task = std::function<void()>;
    using event = std::variant<notify, notify_conflict>;
    struct listener { // may be called from any thread
        std::function<void(const std::string& what)> threw;
        std::function<void()> drained; // see notify_when_drained
    };

    // `elsewhere` is replica_options::callbacks, and may be empty.
    callbacks(loop& run, std::function<void(task)> elsewhere)
        : run_(run), elsewhere_(std::move(elsewhere)) {}

    void start(listener callback) { listener_ = std::move(callback); }

    // From any thread.
    void add(task callback);
    void add_events(std::vector<event> all);
    // Ends all events for subscribers, and drops those that wait. A call that is running goes on.
    void end_events() { events_end_ = true; }
    [[nodiscard]] bool events_ended() const { return events_end_; }
    // Waits for the calls that are running on the application's own loop. Inside such a call it returns at
    // once.
    void wait_elsewhere();

    [[nodiscard]] std::size_t waiting() const { return waiting_; } // tasks of `add`
    [[nodiscard]] bool all_made() const { return in_progress_ == 0; }
    [[nodiscard]] std::size_t event_bytes() const { return event_bytes_; }
    // Calls listener::drained as soon as at most `most` bytes of events wait, which may be at once.
    void notify_when_drained(std::size_t most);

private:
    void call(task callback);
    void run(const task& callback) const;
    void deliver(event& one) const;
    void hand_over(task callback);
    void hand_task();
    void call_next();
    void check_drained();

    loop& run_;
    std::function<void(task)> elsewhere_;
    listener listener_;
    std::atomic<std::size_t> in_progress_{0}; // calls that call_application got
    std::atomic<std::size_t> waiting_{0};
    std::atomic<std::size_t> event_bytes_{0};
    std::atomic<bool> events_end_{false};
    std::atomic<bool> drain_requested_{false};
    std::atomic<std::size_t> drain_bytes_{0};

    checked_mutex mutex_;
    std::deque<task> queued_elsewhere_ WEFT_GUARDED_BY(mutex_);
    // Unfinished tasks that the application's loop was given.
    std::size_t tasks_handed_ WEFT_GUARDED_BY(mutex_) = 0;
    // The running calls, by when they began.
    std::map<std::uint64_t, std::thread::id> running_elsewhere_ WEFT_GUARDED_BY(mutex_);
    std::uint64_t begun_elsewhere_ WEFT_GUARDED_BY(mutex_) = 0;
    std::condition_variable returned_; // one of the running calls has returned
};

} // namespace weft
