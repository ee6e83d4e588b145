#pragma once
#include "base/thread_safety.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

// What the subscribing calls of `replica` share.
namespace weft {

// Wraps `callback` so that at most one event for each key waits, however slow the application is. `add`
// merges a new event into the waiting one of its key.
template <class Event>
std::function<void(const Event&)>
newest_only(driver& engine, std::function<void(const Event&)> callback,
            std::function<std::string(const Event&)> key_of,
            std::function<void(Event& waiting, const Event& fresh)> add) {
    struct undelivered {
        checked_mutex lock;
        std::map<std::string, Event> events WEFT_GUARDED_BY(lock);
    };
    auto all = std::make_shared<undelivered>();
    auto deliver = engine.outward<bool>(
        [all, callback = std::move(callback), weak = engine.calls().weak_from_this()](bool) {
            auto calls = weak.lock();
            if (!calls || calls->events_ended()) return;
            mutex_lock hold(all->lock);
            auto events = std::exchange(all->events, {});
            hold.unlock();
            std::exception_ptr thrown; // the other events are delivered all the same
            for (const auto& [key, event] : events) {
                try {
                    callback(event);
                } catch (...) {
                    thrown = std::current_exception();
                }
            }
            if (thrown) std::rethrow_exception(thrown);
        });
    return [=](const Event& event) {
        mutex_lock hold(all->lock);
        bool asked = !all->events.empty();
        auto [place, fresh] = all->events.try_emplace(key_of(event), event);
        if (!fresh) add(place->second, event);
        hold.unlock();
        if (!asked) deliver(true);
    };
}

// `begin` takes the callback that the core is to call, and gives its subscription.
template <class Event, class Begin>
result<subscription_id> replica::subscribe(std::function<void(const Event&)> callback,
                                           Begin begin) {
    if (driver_->inside()) {
        return fail(driver_->refuse_inside(
            {errc::nested_transaction,
             "cannot subscribe inside a transaction: subscribe outside of the transaction"}));
    }
    auto calls = std::make_shared<call_gate>();
    std::function<void(const Event&)> pass = [calls,
                                              callback = std::move(callback)](const Event& what) {
        calls->pass([&] { callback(what); });
    };
    return driver_->with_core([&](core& c) -> result<subscription_id> {
        if (driver_->closed()) return fail(driver_->why_closed());
        auto made = begin(c, std::move(pass));
        if (!made) return made;
        std::erase_if(driver_->gates(), [](const auto& one) { return one.second.expired(); });
        driver_->gates()[*made] = calls;
        return made;
    });
}

} // namespace weft
