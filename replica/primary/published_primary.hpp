#pragma once
#include "base/env.hpp"
#include "base/thread_safety.hpp"
#include "replica/types/primary_status.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <vector>

namespace weft {

// Owns the primary_status that other threads read, and its subscribers. Decides only that a reader does not
// take this replica for the primary after its lease has ended. Any thread may call it.
class published_primary {
public:
    // Replaces the status. Returns the subscribers if `notifies` is set; the caller calls them.
    [[nodiscard]] std::vector<primary_callback> publish(const primary_status& status,
                                                        bool notifies);
    void set_lease_end(instant end) { lease_end_ns_ = end.ns; }
    [[nodiscard]] primary_status read(time_source& clock) const;

    // Returns an id that no other subscription of the replica has.
    [[nodiscard]] std::uint64_t subscribe(primary_callback callback);
    void unsubscribe(std::uint64_t id);

private:
    std::atomic<std::int64_t> lease_end_ns_{0};
    mutable checked_mutex mutex_;
    primary_status status_ WEFT_GUARDED_BY(mutex_);
    std::map<std::uint64_t, primary_callback> subscribers_ WEFT_GUARDED_BY(mutex_);
    std::uint64_t next_id_ WEFT_GUARDED_BY(mutex_) = std::uint64_t{1} << 63U;
};

} // namespace weft
