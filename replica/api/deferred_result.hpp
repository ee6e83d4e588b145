#pragma once
#include "base/result.hpp"

#include <atomic>
#include <coroutine>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

namespace weft {

// A call that answers later, and has not begun yet. It begins when it is awaited, and again with each further
// wait. Any call whose last parameter is a callback fits:
//
//   weft::deferred_result<weft::snapshot_info> taken([&](auto done) { r.snapshot(std::move(done)); });
//   auto outcome = co_await taken;
//
// A cancelled wait ends with `aborted`. Only the wait ends: the call goes on, and nothing is rolled back.
template <class T>
class [[nodiscard]] deferred_result {
public:
    // What the call gives its answer to, once.
    using callback = std::function<void(result<T>)>;

    // `start` makes the call.
    explicit deferred_result(std::function<void(callback)> start) : start_(std::move(start)) {}

    // The same wait, which a stop request cancels. A coroutine then resumes in the thread that requests the
    // stop. If the stop was requested before, the call is not made.
    [[nodiscard]] deferred_result until(std::stop_token stop) const {
        deferred_result out = *this;
        out.stop_ = std::move(stop);
        return out;
    }

    // Begins the call. Do not block on the future where callbacks run, because its answer is one of them.
    [[nodiscard]] std::future<result<T>> future() const {
        auto answer = std::make_shared<std::promise<result<T>>>();
        auto out = answer->get_future();
        begin(std::make_shared<wait>(
            [answer](result<T> outcome) { answer->set_value(std::move(outcome)); }));
        return out;
    }

    // Begins the call as an operation of Asio, with the signature void(result<T>). The handler runs on its
    // own executor, whose context must outlive the replica. Its cancellation slot cancels the wait.
    // <weft/asio.hpp> defines this function.
    template <class Token>
    auto async(Token&& token) const;

private:
    // What the waiter, the answer and the stop request share. The first of them to claim it ends the wait.
    class wait {
    public:
        explicit wait(callback done) : done_(std::move(done)) {}
        [[nodiscard]] bool is_over() const { return is_over_; }
        void abandon() { is_over_ = true; }
        void finish(result<T> outcome) {
            if (!is_over_.exchange(true)) std::exchange(done_, nullptr)(std::move(outcome));
        }
        // A function that cancels the wait, and does not keep it.
        static auto canceller(const std::shared_ptr<wait>& of) {
            return [weak = std::weak_ptr(of)](auto... /*ignored*/) {
                if (const auto self = weak.lock())
                    self->finish(fail(errc::aborted,
                                      "the wait was cancelled; outcome unknown, not rolled back"));
            };
        }

        std::optional<std::stop_callback<std::function<void()>>> on_stop;

    private:
        callback done_;
        std::atomic<bool> is_over_{false};
    };

    class awaiter {
    public:
        explicit awaiter(deferred_result what) : what_(std::move(what)) {}
        awaiter(const awaiter&) = delete;
        awaiter& operator=(const awaiter&) = delete;
        ~awaiter() {
            if (wait_) wait_->abandon();
        }

        [[nodiscard]] bool await_ready() const noexcept { return false; }
        // The answer may come before this returns. Whichever of the two is second continues the coroutine.
        bool await_suspend(std::coroutine_handle<> waiting) {
            wait_ = std::make_shared<wait>([this, waiting](result<T> outcome) {
                outcome_.emplace(std::move(outcome));
                if (is_second_.exchange(true)) waiting.resume();
            });
            what_.begin(wait_);
            return !is_second_.exchange(true);
        }
        result<T> await_resume() { return std::move(outcome_).value(); }

    private:
        deferred_result what_;
        std::shared_ptr<wait> wait_;
        std::optional<result<T>> outcome_;
        std::atomic<bool> is_second_{false};
    };

    void begin(const std::shared_ptr<wait>& shared) const {
        if (stop_.stop_possible()) shared->on_stop.emplace(stop_, wait::canceller(shared));
        if (!shared->is_over())
            start_([shared](result<T> outcome) { shared->finish(std::move(outcome)); });
    }

    std::function<void(callback)> start_;
    std::stop_token stop_;

public:
    // The coroutine resumes where the replica's callbacks run, unless the answer comes at once. It may be
    // destroyed there while it waits; a later answer then does nothing.
    awaiter operator co_await() const { return awaiter(*this); }
};

} // namespace weft
