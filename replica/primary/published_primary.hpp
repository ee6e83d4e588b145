#pragma once
#include "base/env.hpp"
#include "base/thread_safety.hpp"
#include "replica/step/subscription_table.hpp"
#include "replica/types/primary_status.hpp"

#include <atomic>
#include <cstdint>
#include <vector>

namespace weft {

// Owns the primary_status that other threads read, and its subscribers. Decides only that a reader does not
// take this replica for the primary after its lease has ended. Any thread may call it.
class published_primary {
public:
    // Replaces the status. Returns the subscribers if `notifies` is set; the caller calls them.
    [[nodiscard]] std::vector<primary_callback> publish(const primary_status& status,
                                                        bool notifies);
    void publish_jobs(std::vector<job_status> jobs);
    void set_lease_end(instant end) { lease_end_ns_ = end.ns; }
    [[nodiscard]] primary_status read(time_source& clock) const;
    [[nodiscard]] subscription_table<primary_callback>& subscribers() { return subscribers_; }

private:
    std::atomic<std::int64_t> lease_end_ns_{0};
    mutable checked_mutex mutex_;
    primary_status status_ WEFT_GUARDED_BY(mutex_);
    std::vector<job_status> jobs_ WEFT_GUARDED_BY(mutex_);
    subscription_table<primary_callback> subscribers_{first_subscription::of_primary};
};

} // namespace weft
