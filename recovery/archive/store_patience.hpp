#pragma once
#include "base/env.hpp"
#include "base/result.hpp"
#include "base/thread_safety.hpp"
#include "recovery/stores/object_store.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace weft {

// Decides for how long a backup waits for a store that hangs or fails. Loop thread only.
class store_patience {
public:
    static constexpr std::int64_t give_up_ms = 600'000;

    // `poll` is called every second while a call of the store lasts, if it calls `poll_again` each time.
    void start(loop& run, std::function<void()> poll) { timer_ = run.make_timer(std::move(poll)); }
    void poll_again(instant now) { timer_->set(now.after_ms(poll_ms)); }

    // A call of the store begins (1) or ends (-1).
    void count_call(int change, instant now) {
        calls_running_ += change;
        last_answer_at_ = now;
        timer_->cancel();
        if (calls_running_ > 0) poll_again(now);
    }
    // Whether no call has begun or ended for give_up_ms.
    [[nodiscard]] bool hangs(instant now) const {
        return now.ms_since(last_answer_at_) >= give_up_ms;
    }

    // A call has failed. Returns whether to try it again.
    [[nodiscard]] bool may_retry(const error& why, instant now) {
        if (!first_failure_) first_failure_ = now;
        return is_transient(why) && now.ms_since(*first_failure_) < give_up_ms;
    }
    void forget_failures() { first_failure_.reset(); }

    // A function by which the store says why it waits. Any thread may call it, also after this object is
    // gone.
    [[nodiscard]] std::function<void(const std::string& why)> reason_sink() const {
        return [to = reason_](const std::string& why) {
            reason& latest = *to;
            mutex_lock hold(latest.mutex);
            latest.text = why;
        };
    }
    // The newest reason since the previous call; empty if there is none.
    [[nodiscard]] std::string take_reason() {
        reason& latest = *reason_;
        mutex_lock hold(latest.mutex);
        std::string out = std::move(latest.text);
        latest.text.clear();
        return out;
    }

private:
    static constexpr std::int64_t poll_ms = 1'000;
    struct reason {
        checked_mutex mutex;
        std::string text WEFT_GUARDED_BY(mutex);
    };

    std::shared_ptr<reason> reason_ = std::make_shared<reason>();
    std::unique_ptr<timer> timer_;
    int calls_running_ = 0;
    instant last_answer_at_;               // when a call last began or ended
    std::optional<instant> first_failure_; // of those in a row
};

} // namespace weft
