#include "replica/api/scoped_subscription.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/elector.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {

scoped_subscription::scoped_subscription(replica& of, subscription_id id)
    : driver_(of.driver_), id_(id) {
    (void)of.driver_->with_open_core([&](core& /*locked*/) -> result<void> {
        if (auto found = of.driver_->gates().find(id); found != of.driver_->gates().end())
            calls_ = found->second.lock();
        return {};
    });
}

scoped_subscription& scoped_subscription::operator=(scoped_subscription&& other) noexcept {
    if (this == &other) return *this;
    end();
    driver_ = std::move(other.driver_);
    calls_ = std::move(other.calls_);
    id_ = other.id_;
    return *this;
}

void scoped_subscription::end() {
    auto calls = std::exchange(calls_, {});
    auto engine = std::exchange(driver_, {}).lock();
    if (!calls || !engine || engine->left_by_fork()) return;
    calls->end();
    bool inside = engine->inside();
    // While the replica is open its loop is there, and can be asked.
    auto on_loop = engine->with_open_core([&](core& c) -> result<bool> {
        end_subscription(*engine, c, id_);
        return engine->run().in_loop_thread();
    });
    if (on_loop && *on_loop) return; // in this call, or in none
    if (!inside) {
        calls->wait();
    } else if (left_inside* left = engine->left()) {
        left->ended.push_back(std::move(calls)); // the end of the transaction waits
    }
}

} // namespace weft
