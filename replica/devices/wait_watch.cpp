#include "replica/devices/wait_watch.hpp"

#include "replica/runtime/driver.hpp"

namespace weft {
namespace {

constexpr std::int64_t wait_look_ms = 1'000;

} // namespace

subscription_id wait_watch::subscribe(waiting_callback callback) {
    const subscription_id id = all_.add({std::move(callback)});
    look_soon();
    return id;
}

void wait_watch::look_soon() {
    common_.run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->look();
    });
}

void wait_watch::stop() {
    is_stopped_ = true;
    timer_.reset();
    all_.clear();
}

void wait_watch::look() {
    auto keep = shared_from_this();
    if (is_stopped_ || all_.empty() || common_.closed()) return;
    const std::vector<device_wait> waits = waits_now_();
    std::vector<waiting_callback> due;
    all_.update([&](subscriber& one) {
        if (std::exchange(one.told, waits) != waits) due.push_back(one.callback);
    });
    if (!timer_) timer_ = common_.run().make_timer([this] { look(); });
    timer_->set(common_.now().after_ms(wait_look_ms));
    for (const waiting_callback& callback : due) { // it may close the replica
        if (!is_stopped_) common_.calls().add([callback, waits] { callback(waits); });
    }
}

} // namespace weft
