#pragma once
#include "base/thread_safety.hpp"
#include "replica/types/area_status.hpp"
#include "replica/types/subscription.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace weft {

// Owns the subscriptions of replica::on_area. From any thread.
class area_subscribers {
public:
    [[nodiscard]] subscription_id add(area_callback callback) {
        mutex_lock hold(mutex_);
        subscription_id id{next_id_++};
        all_[id] = std::move(callback);
        return id;
    }
    void remove(subscription_id id) {
        mutex_lock hold(mutex_);
        all_.erase(id);
    }
    void clear() {
        mutex_lock hold(mutex_);
        all_.clear();
    }
    [[nodiscard]] std::map<subscription_id, area_callback> all() const {
        mutex_lock hold(mutex_);
        return all_;
    }

private:
    mutable checked_mutex mutex_;
    std::map<subscription_id, area_callback> all_ WEFT_GUARDED_BY(mutex_);
    // The ids lie apart from those of other subscriptions.
    std::uint64_t next_id_ WEFT_GUARDED_BY(mutex_) = std::uint64_t{1} << 61U;
};

} // namespace weft
