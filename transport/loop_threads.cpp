#include "transport/loop_threads.hpp"

#include "base/system/threads.hpp"

#include <chrono>
#include <system_error>
#include <utility>

namespace weft {
namespace {

// How often the second thread checks on the first one. A call that is still running at the next check is
// slow.
constexpr std::chrono::milliseconds call_poll_interval(5);
constexpr int busy_polls_max =
    4; // after so many the loop is taken over, even if each call is quick
constexpr int idle_polls_max =
    200; // without any call, then it sleeps. To wake it costs a call some microseconds
// Calls come back to the loop's thread after so many quick ones in a row.
constexpr std::chrono::microseconds quick_call(100);
constexpr unsigned quick_calls = 100;

const std::thread::id nobody;

} // namespace

void loop_threads::run() { work(duty::loop); }

void loop_threads::work(duty first) {
    for (duty now = first; now != duty::none; now = wait_for_duty()) {
        if (now == duty::calls) {
            std::unique_lock hold(mutex_);
            make_calls(hold);
            continue;
        }
        loop_owner_ = std::this_thread::get_id();
        try {
            run_();
            loop_owner_ = nobody;
            return;
        } catch (const replaced&) {
            continue; // in a slow call: another thread has the loop
        }
    }
}

void loop_threads::call(std::function<void()> what) {
    std::unique_lock hold(mutex_);
    waiting_.push_back(std::move(what));
    if (caller_.load() != nobody || posted_) return;
    posted_ = !calls_off_loop_;
    bool posts = posted_;
    hold.unlock();
    if (posts) {
        post_([this] { call_between_tasks(); });
    } else {
        changed_.notify_one();
    }
}

// On the loop. While this thread calls, the loop belongs to nobody.
void loop_threads::call_between_tasks() {
    std::unique_lock hold(mutex_);
    posted_ = false;
    if (caller_.load() != nobody || waiting_.empty() || stopped_) return;
    if (!second_.joinable()) {
        try {
            second_ = start_thread([this] { work(wait_for_duty()); });
        } catch (const std::system_error&) {
            second_ = {}; // no thread is left: the loop waits for its calls
        }
    }
    ++rounds_;
    loop_owner_ = nobody;
    if (watcher_sleeps_) {
        hold.unlock();
        changed_.notify_one();
        hold.lock();
    }
    make_calls(hold);
    if (loop_owner_.load() != nobody) {
        hold.unlock();
        throw replaced();
    }
    loop_owner_ = std::this_thread::get_id();
}

void loop_threads::make_calls(std::unique_lock<std::mutex>& hold) {
    using clock = std::chrono::steady_clock;
    if (caller_.load() != nobody) return;
    caller_ = std::this_thread::get_id();
    while (!waiting_.empty() && !stopped_) {
        auto next = std::move(waiting_.front());
        waiting_.pop_front();
        bool measured = calls_off_loop_;
        hold.unlock();
        clock::time_point begun = measured ? clock::now() : clock::time_point();
        next();
        next = nullptr; // what it holds is freed without the lock
        bool quick = measured && clock::now() - begun < quick_call;
        hold.lock();
        ++calls_made_;
        quick_in_a_row_ = quick ? quick_in_a_row_ + 1 : 0;
        if (quick_in_a_row_ >= quick_calls) calls_off_loop_ = false;
    }
    caller_ = nobody;
}

loop_threads::duty loop_threads::wait_for_duty() {
    std::unique_lock hold(mutex_);
    for (;;) {
        watcher_sleeps_ = true;
        changed_.wait(hold, [this] { return has_duty() || loop_owner_.load() == nobody; });
        watcher_sleeps_ = false;
        duty next = watch(hold);
        if (next != duty::none || stopped_) return next;
    }
}

// Whether this thread, which does not have the loop, is to make calls or to end.
bool loop_threads::has_duty() const {
    return stopped_ || (calls_off_loop_ && caller_.load() == nobody && !waiting_.empty());
}

// Checks on the thread that has the loop, for as long as that thread makes calls now and then.
loop_threads::duty loop_threads::watch(std::unique_lock<std::mutex>& hold) {
    std::uint64_t round = 0; // the round of calls that was in progress at the last poll, or 0
    std::uint64_t made = 0;
    std::uint64_t newest = rounds_;
    int polls = 0; // how many polls in a row saw that round
    for (int idle = 0; idle < idle_polls_max; ++idle) {
        if (changed_.wait_for(hold, call_poll_interval, [this] { return has_duty(); }))
            return stopped_ ? duty::none : duty::calls;
        if (std::exchange(newest, rounds_) != rounds_) idle = 0;
        bool calls = loop_owner_.load() == nobody;
        bool still = calls && round == rounds_;
        polls = still ? polls + 1 : 0;
        bool slow = still && made == calls_made_;
        if (slow || polls == busy_polls_max) {
            calls_off_loop_ = calls_off_loop_ || slow;
            quick_in_a_row_ = 0;
            loop_owner_ = std::this_thread::get_id();
            return duty::loop;
        }
        round = calls ? rounds_ : 0;
        made = calls_made_;
    }
    return duty::none;
}

void loop_threads::stop() {
    std::lock_guard hold(mutex_);
    stopped_ = true;
    changed_.notify_all();
}

void loop_threads::join() {
    if (second_.joinable()) second_.join();
}

} // namespace weft
