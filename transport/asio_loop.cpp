#include "transport/asio_loop.hpp"

#include "base/check.hpp"
#include "base/descriptors.hpp"
#include "base/system/machine.hpp"
#include "base/system/threads.hpp"
#include "base/unreadable_block.hpp"
#include "clock/boot_clock.hpp"
#include "clock/system_time.hpp"
#include "transport/loop_threads.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <chrono>
#include <thread>

namespace weft {
namespace net = boost::asio;

struct asio_loop::state {
    home_process home;
    net::io_context context;
    net::steady_timer first{context}; // has Asio open its descriptors here, and not later
    net::executor_work_guard<net::io_context::executor_type> work{context.get_executor()};
    loop_threads threads{
        [this] {
            for (bool is_over = false; !is_over;)
                is_over = run_replica_task([this] { context.run(); });
        },
        [this](std::function<void()> task) { net::post(context, std::move(task)); }};
    std::thread thread;
    std::atomic<bool> started{false}; // with threads of its own, which may share the work
};

namespace {

// The clock of `instant`, for Asio. It is its own wait traits.
struct instant_clock : boot_clock {
    static time_point now() { return time_point(duration(system_time().now().ns)); }
    static duration to_wait_duration(duration left) { return std::min<duration>(left, wait_max); }
    static duration to_wait_duration(time_point end) { return to_wait_duration(end - now()); }
};

// A wait may outlive the timer that started it. So both share the alarm.
class asio_timer final : public timer {
public:
    asio_timer(net::io_context& context, std::function<void()> task)
        : alarm_(std::make_shared<alarm>(context, std::move(task))) {}
    // NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
    ~asio_timer() override { cancel(); }

    void set(instant when) override {
        if (when == instant::never()) {
            cancel();
            return;
        }
        instant_clock::time_point at{std::chrono::nanoseconds(when.ns)};
        if (is_windows && at - instant_clock::now() <= polled_wait_max) {
            cancel();
            return poll(alarm_, alarm_->round, at);
        }
        alarm_->clock.expires_at(at);
        alarm_->clock.async_wait(
            [alarm = alarm_, round = ++alarm_->round](boost::system::error_code failure) {
                // A wait that ended just before it was replaced reports no error.
                if (!failure && round == alarm->round) alarm->task();
            });
    }

    void cancel() override {
        ++alarm_->round;
        alarm_->clock.cancel();
    }

private:
    struct alarm {
        alarm(net::io_context& context, std::function<void()> what)
            : clock(context), task(std::move(what)) {}

        net::basic_waitable_timer<instant_clock, instant_clock> clock;
        std::function<void()> task;
        std::uint64_t round = 0;
    };

    // Windows ends a wait only at a tick of its clock, which by default comes every 15.6 ms. Long jobs pause
    // for a millisecond between their slices, and would get that much slower. So the loop does not sleep in
    // such a pause. Its other tasks and its sockets have their turns meanwhile.
    static constexpr std::chrono::milliseconds polled_wait_max{1};
    static void poll(const std::shared_ptr<alarm>& which, std::uint64_t round,
                     instant_clock::time_point at) {
        net::post(which->clock.get_executor(), [which, round, at] {
            if (round != which->round) return;
            if (instant_clock::now() >= at) return which->task();
            std::this_thread::yield();
            poll(which, round, at);
        });
    }

    std::shared_ptr<alarm> alarm_;
};

} // namespace

asio_loop::asio_loop() {
    streams_reserved meanwhile;
    state_ = std::make_unique<state>();
}

// NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
asio_loop::~asio_loop() {
    if (state_->home.left()) { // a forked child has no loop thread, which may have held any lock
        (void)state_.release();
        return;
    }
    WEFT_CHECK(!in_loop_thread());
    stop();
}

void asio_loop::start() {
    WEFT_CHECK(!state_->thread.joinable());
    state_->started = true;
    state_->thread = start_thread([this] { run(); });
}

void asio_loop::run() { state_->threads.run(); }

void asio_loop::stop() {
    post([this] {
        state_->threads.stop();
        state_->context.stop();
    });
    if (in_loop_thread() || in_application_call()) return;
    if (state_->thread.joinable()) state_->thread.join();
    state_->threads.join();
}

void asio_loop::post(std::function<void()> task) { net::post(state_->context, std::move(task)); }

std::unique_ptr<timer> asio_loop::make_timer(std::function<void()> task) {
    return std::make_unique<asio_timer>(state_->context, std::move(task));
}

bool asio_loop::in_loop_thread() const { return state_->threads.has_loop(); }

void asio_loop::call_application(std::function<void()> what) {
    if (state_->started) return state_->threads.call(std::move(what));
    if (in_loop_thread()) return what();
    post([this, what = std::move(what)]() mutable { call_application(std::move(what)); });
}

bool asio_loop::in_application_call() const { return state_->threads.is_calling(); }

net::io_context& context_of(asio_loop& event_loop) { return event_loop.state_->context; }

} // namespace weft
