#pragma once
#include "base/env.hpp"
#include "replica/runtime/back_pressure.hpp"
#include "replica/types/engine_options.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

namespace weft {

// Decides when a core makes its next step if no event comes: at the core's deadline, and after a caller has
// written. Under load it lets changes gather first. Loop thread only, except where a comment says otherwise.
class step_pacer {
public:
    // `step` makes one step of the core.
    step_pacer(time_source& time, sync_policy sync, const back_pressure& writers,
               std::function<void()> step)
        : time_(time), writers_(writers), step_(std::move(step)), sync_(sync) {}

    // Makes the timers. They do nothing once `owner` is gone.
    void start(loop& run, const std::weak_ptr<void>& owner);
    void stop();

    // From any thread: as replica::prefer_throughput.
    void prefer_throughput() { prefers_throughput_ = true; }
    // From any thread: a step is needed soon. If this returns true, post a call of `on_wake` to the loop.
    [[nodiscard]] bool request_step() {
        if (gathers()) wakes_.fetch_add(1, std::memory_order_relaxed);
        return !wake_posted_ && !wake_posted_.exchange(true); // reading alone costs less
    }
    [[nodiscard]] bool is_step_requested() const { return wake_posted_; } // from any thread
    void on_wake();

    // Call it under the core's lock. Returns the time of the step.
    [[nodiscard]] instant begin_step();
    void set_deadline(instant when) { deadline_ = when; }
    // Makes sure that the timer fires at the deadline, or before.
    void arm();
    // The step's effects are performed.
    void end_step();
    // For how long the loop has been busy with steps, in all.
    [[nodiscard]] std::uint64_t busy_us() const {
        return static_cast<std::uint64_t>(busy_ns_) / 1'000;
    }

private:
    [[nodiscard]] bool gathers() const {
        return sync_ != sync_policy::commit || prefers_throughput_;
    }
    void on_deadline();
    void step_after_gathering();
    [[nodiscard]] std::int64_t gather_us() const;

    time_source& time_;
    const back_pressure& writers_;
    std::function<void()> step_;
    sync_policy sync_;

    std::atomic<bool> prefers_throughput_{false};
    std::atomic<std::int64_t> wakes_{0}; // since `stepped_`; counted only if it `gathers`
    std::atomic<bool> wake_posted_{false};

    std::unique_ptr<timer> at_deadline_;
    std::unique_ptr<timer> after_gathering_;
    instant deadline_ = instant::never(); // of the newest step
    instant timer_at_ = instant::never(); // when `at_deadline_` fires
    instant stepped_;                     // when the newest step began
    instant gathered_;                    // when the newest step with new changes began
    std::int64_t busy_ns_ = 0;
};

} // namespace weft
