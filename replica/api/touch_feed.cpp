#include "replica/api/touch_feed.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <utility>

namespace weft {

result<touched_keys> touch_feed::take(replica& of, std::optional<frozen_state>* frozen) {
    return driver_of(of).with_open_core([&](core& c) -> result<touched_keys> {
        if (frozen != nullptr) frozen->emplace(replica::frozen(c));
        is_complete_ = !c.data.initial_sync.awaits();
        if (!touched_) {
            auto made = c.basics.subscribers.collect(prefix_, fields_);
            if (!made) return fail(made.error());
            touched_ = std::move(*made);
        }
        return std::exchange(*touched_, {});
    });
}

result<frozen_state> touch_feed::freeze(replica& of, bool& is_complete) {
    if (auto alone = of.check_alone(); !alone) return fail(alone.error());
    return driver_of(of).with_open_core([&](core& c) -> result<frozen_state> {
        is_complete = !c.data.initial_sync.awaits();
        return replica::frozen(c);
    });
}

void touch_feed::warn_of_first_state(replica& of, const std::string& prefix) {
    of.warn(
        "collection.incomplete", "a query of '" + prefix + "' has only this member's writes",
        "this replica started empty, and awaits the state of its peers. wait_until_synced(\"\") "
        "waits for it, and result_gaps::is_complete says whether it is here");
}

void touch_feed::warn(replica& of, const std::string& prefix, const unreadable_object& left_out) {
    of.warn("collection.unreadable", "a query of '" + prefix + "' leaves objects out",
            left_out.why().detail);
}

void touch_feed::warn(replica& of, const std::optional<element_fragment>& left_out) {
    struct_codec::report(of, left_out);
}

void touch_feed::warn_of_tree(replica& of, const std::string& prefix, const error& why) {
    of.warn("tree.unreadable", "the changes of the tree of '" + prefix + "' wait", why.detail);
}

bool touch_feed::is_inside_call(replica& of) {
    return driver_of(of).inside() || driver::entered_area() != nullptr;
}

bool touch_feed::has_subscription_ended(replica& of) {
    return call_gate::has_ended_this_call() || driver_of(of).calls().events_ended();
}

} // namespace weft
