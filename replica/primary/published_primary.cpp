#include "replica/primary/published_primary.hpp"

#include <utility>

namespace weft {

std::vector<primary_callback> published_primary::publish(const primary_status& status,
                                                         bool notifies) {
    mutex_lock hold(mutex_);
    status_ = status;
    std::vector<primary_callback> out;
    if (!notifies) return out;
    out.reserve(subscribers_.size());
    for (const auto& [id, one] : subscribers_) out.push_back(one);
    return out;
}

primary_status published_primary::read(time_source& clock) const {
    mutex_lock hold(mutex_);
    primary_status out = status_;
    if (out.here && clock.now().ns >= lease_end_ns_) {
        out.here = false;
        out.name.clear();
    }
    return out;
}

std::uint64_t published_primary::subscribe(primary_callback callback) {
    mutex_lock hold(mutex_);
    subscribers_[next_id_] = std::move(callback);
    return next_id_++;
}

void published_primary::unsubscribe(std::uint64_t id) {
    mutex_lock hold(mutex_);
    subscribers_.erase(id);
}

} // namespace weft
