#include "replica/primary/published_primary.hpp"

#include <utility>

namespace weft {

std::vector<primary_callback> published_primary::publish(const primary_status& status,
                                                         bool notifies) {
    mutex_lock hold(mutex_);
    status_ = status;
    return notifies ? subscribers_.all() : std::vector<primary_callback>();
}

void published_primary::publish_jobs(std::vector<job_status> jobs) {
    mutex_lock hold(mutex_);
    jobs_ = std::move(jobs);
}

primary_status published_primary::read(time_source& clock) const {
    mutex_lock hold(mutex_);
    primary_status out = status_;
    out.jobs = jobs_;
    if (out.here && clock.now().ns >= lease_end_ns_) {
        out.here = false;
        out.name.clear();
    }
    return out;
}

} // namespace weft
