#include "replica/areas/stored_discovery.hpp"

#include "replica/areas/area_store.hpp"
#include "replica/areas/area_summary.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <utility>

namespace weft {

void stored_discovery::resume(area_store& store) {
    if (auto content = read_file(*store.directory(""), promoted_name))
        stored_ = std::move(*content);
    start(stored_);
}

void stored_discovery::follow(const core_glance& common) {
    if (!has_news(common)) return;
    givers_ = common.area_givers;
    begin();
}

bool stored_discovery::publish() { return std::exchange(published_, is_active()) != is_active(); }

void stored_discovery::store(driver& member, area_store& store) {
    std::optional<bytes> now = note();
    if (now != stored_) {
        auto own = store.directory("");
        // The store reports a failure to its listener.
        (void)(now ? write_whole(*own, promoted_name, *now) : own->remove(promoted_name));
        stored_ = std::move(now);
    }
    if ((is_active() && !stored_) || std::exchange(handed_over_, givers_) == givers_) return;
    store.sync_later(
        [weak = member.weak_from_this(), givers = givers_](const result<void>& synced) {
            auto still = weak.lock();
            if (!synced || !still || still->closed()) return;
            still->with_core([givers](core& c) { c.data.initial_sync.hand_over(givers); });
            still->post(woken{});
        });
}

void stored_discovery::state_features(driver& member, bool offers) {
    std::uint64_t features = (offers ? feature_offers : 0) | (is_active() ? feature_is_new : 0);
    if (std::exchange(features_, features) == features) return;
    member.with_core([features](core& c) { c.links.handshake.state_features(features); });
}

} // namespace weft
