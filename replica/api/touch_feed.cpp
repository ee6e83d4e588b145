#include "replica/api/touch_feed.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {

result<touched_keys> touch_feed::take(replica& of, std::optional<frozen_state>* frozen) {
    return of.engine().with_open_core([&](core& c) -> result<touched_keys> {
        if (frozen != nullptr) {
            auto state = of.freeze();
            if (!state) return fail(state.error());
            frozen->emplace(*state);
        }
        if (!touched_) {
            auto made = c.basics.subscribers.collect(prefix_, fields_);
            if (!made) return fail(made.error());
            touched_ = std::move(*made);
        }
        return std::exchange(*touched_, {});
    });
}

bool touch_feed::is_inside_call(replica& of) {
    return of.engine().inside() || driver::entered_area() != nullptr;
}

bool touch_feed::has_subscription_ended(replica& of) {
    return call_gate::has_ended_this_call() || of.engine().calls().events_ended();
}

} // namespace weft
