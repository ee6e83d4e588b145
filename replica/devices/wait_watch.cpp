#include "replica/devices/wait_watch.hpp"

#include "replica/runtime/driver.hpp"

namespace weft {
namespace {

constexpr std::int64_t wait_look_ms = 1'000;

} // namespace

subscription_id wait_watch::subscribe(waiting_callback callback) {
    std::unique_lock hold(mutex_);
    subscription_id id{next_id_++};
    all_[id] = {std::move(callback)};
    hold.unlock();
    look_soon();
    return id;
}

void wait_watch::unsubscribe(subscription_id id) {
    std::lock_guard hold(mutex_);
    all_.erase(id);
}

void wait_watch::look_soon() {
    common_.run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->look();
    });
}

void wait_watch::stop() {
    is_stopped_ = true;
    timer_.reset();
    std::lock_guard hold(mutex_);
    all_.clear();
}

void wait_watch::look() {
    auto keep = shared_from_this();
    std::unique_lock hold(mutex_);
    if (is_stopped_ || all_.empty() || common_.closed()) return;
    hold.unlock();
    const std::vector<device_wait> waits = waits_now_();
    std::vector<waiting_callback> due;
    hold.lock();
    for (auto& [id, one] : all_) {
        if (std::exchange(one.told, waits) != waits) due.push_back(one.callback);
    }
    hold.unlock();
    if (!timer_) timer_ = common_.run().make_timer([this] { look(); });
    timer_->set(common_.now().after_ms(wait_look_ms));
    for (const waiting_callback& callback : due) { // it may close the replica
        if (!is_stopped_) common_.calls().add([callback, waits] { callback(waits); });
    }
}

} // namespace weft
