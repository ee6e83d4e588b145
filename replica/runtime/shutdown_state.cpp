#include "replica/runtime/shutdown_state.hpp"

#include <utility>

namespace weft {

bool shutdown_state::request(waiter done) {
    waiters_.push_back(std::move(done));
    return !finishing_.exchange(true);
}

std::shared_ptr<void> shutdown_state::begin_work(loop& run, instant limit,
                                                 std::function<void()> at_limit,
                                                 const std::function<void()>& close) {
    time_limit_ = run.make_timer(std::move(at_limit));
    time_limit_->set(limit);
    // Each piece of work holds this pointer until it is done. The last one to release it closes the driver.
    std::shared_ptr<void> pending(nullptr, [close](void*) { close(); });
    for (const work& begin : work_) begin([held = pending]() mutable { held.reset(); });
    return pending;
}

void shutdown_state::after_upkeep(loop& run, std::function<void()> then) {
    if (!upkeep_) return then();
    upkeep_(
        std::shared_ptr<void>(nullptr, [&run, then = std::move(then)](void*) { run.post(then); }));
}

void shutdown_state::cancel_work() {
    time_limit_.reset();
    work_.clear();
}

void shutdown_state::begin_close() {
    closing_thread_ = std::this_thread::get_id();
    mark_closed();
}

void shutdown_state::answer_waiters(const result<void>& outcome) {
    for (const waiter& callback : std::exchange(waiters_, {})) callback(outcome);
}

void shutdown_state::complete(const result<void>& outcome) {
    ended_ = true;
    answer_waiters(outcome);
    closing_thread_ = std::thread::id();
}

} // namespace weft
