#pragma once
#include "base/env.hpp"
#include "base/result.hpp"
#include "base/thread_safety.hpp"
#include "replica/runtime/shutdown_state.hpp"
#include "replica/runtime/write_order.hpp"

#include <atomic>
#include <condition_variable>
#include <cstddef>

namespace weft {

// Makes callers wait while they write faster than the loop appends to the log. From any thread.
class back_pressure {
public:
    back_pressure(const write_order& writes, const shutdown_state& shutdown)
        : writes_(writes), shutdown_(shutdown) {}

    // As core::unlogged_bytes. Whoever gives back the core's lock sets it.
    void set_unlogged_bytes(std::size_t size) { unlogged_bytes_ = size; }
    [[nodiscard]] std::size_t unlogged_bytes() const { return unlogged_bytes_; }

    // Returns once there is room, or the driver is closed. The loop cannot wait for itself: it has a higher
    // limit, and gets over_budget beyond that.
    [[nodiscard]] result<void> wait_for_room(loop& run) WEFT_EXCLUDES(mutex_);
    // Call it when there may be room again.
    void wake_writers() WEFT_EXCLUDES(mutex_);
    [[nodiscard]] std::size_t writers_waiting() const { return waiting_; }

private:
    [[nodiscard]] bool has_room(std::size_t bytes_max) const {
        return shutdown_.closed() || unlogged_bytes_ + writes_.waiting_bytes() < bytes_max;
    }

    const write_order& writes_;
    const shutdown_state& shutdown_;
    std::atomic<std::size_t> unlogged_bytes_{0};
    std::atomic<std::size_t> waiting_{0};
    checked_mutex mutex_; // only for `room_`
    std::condition_variable room_;
};

} // namespace weft
