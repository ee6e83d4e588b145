#include "replica/runtime/step_pacer.hpp"

#include <algorithm>

namespace weft {
namespace {

// For gather_us.
constexpr std::int64_t gather_us_max = 1'000;
constexpr std::int64_t load_bytes_per_us = 10;
constexpr std::int64_t bytes_per_wake = 1'000;
constexpr std::int64_t gather_us_per_load = 25; // for each byte in a microsecond

} // namespace

void step_pacer::start(loop& run, const std::weak_ptr<void>& owner) {
    at_deadline_ = run.make_timer([this, owner] {
        if (auto alive = owner.lock(); alive && at_deadline_) on_deadline();
    });
    after_gathering_ = run.make_timer([this, owner] {
        if (auto alive = owner.lock()) step_after_gathering();
    });
}

void step_pacer::stop() {
    at_deadline_.reset();
    after_gathering_.reset();
}

void step_pacer::on_deadline() {
    timer_at_ = instant::never();
    if (deadline_ > time_.now()) return arm();
    step_();
}

void step_pacer::on_wake() {
    instant due{gathered_.ns + gather_us() * 1'000};
    if (due > time_.now() && after_gathering_) {
        after_gathering_->set(due);
    } else {
        step_after_gathering();
    }
}

// Under load the next step comes by itself, and callers do not wake the loop.
void step_pacer::step_after_gathering() {
    std::int64_t wait_us = gather_us();
    if (wait_us == 0) wake_posted_ = false;
    step_();
    if (wait_us > 0 && after_gathering_) after_gathering_->set({gathered_.ns + wait_us * 1'000});
}

// How long the loop waits after a step with changes, so that more changes gather in one run. Each run costs
// system calls and wake-ups, here and at the peers. The wait grows with the bytes written per microsecond
// since that step. So a lone change waits only right after many others. With sync policy `commit` there is no
// wait, because changes gather during the previous sync. After prefer_throughput the loop waits under that
// policy, too. Each further wake-up counts as bytes_per_wake bytes.
std::int64_t step_pacer::gather_us() const {
    if (!gathers()) return 0;
    std::int64_t since_us = (time_.now().ns - gathered_.ns) / 1'000;
    std::int64_t weight = static_cast<std::int64_t>(writers_.unlogged_bytes()) +
                          std::max<std::int64_t>(wakes_ - 1, 0) * bytes_per_wake;
    std::int64_t load = weight / std::max<std::int64_t>(since_us, 1);
    return load > load_bytes_per_us ? std::min(load * gather_us_per_load, gather_us_max) : 0;
}

instant step_pacer::begin_step() {
    stepped_ = time_.now();
    if (writers_.unlogged_bytes() > 0) gathered_ = stepped_;
    wakes_.store(0, std::memory_order_relaxed);
    return stepped_;
}

// Almost every step moves the deadline, mostly to a later time. Then the timer stays as it is, and is set
// again when it fires.
void step_pacer::arm() {
    if (deadline_ >= timer_at_) return;
    timer_at_ = deadline_;
    at_deadline_->set(deadline_);
}

void step_pacer::end_step() {
    arm();
    busy_ns_ += time_.now().ns - stepped_.ns;
}

} // namespace weft
