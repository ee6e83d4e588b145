#pragma once
#include <atomic>
#include <cstdint>

namespace weft {

// Tells handles whether the replica or the transaction that they borrow still lives. The counter is never
// freed, so a handle may read it at any time. Later marks reuse the counter and go on counting, so an old
// handle finds a number other than its own.
class life_mark {
public:
    using counter = std::atomic<std::uint64_t>;

    life_mark();
    ~life_mark();
    life_mark(const life_mark&) = delete;
    life_mark& operator=(const life_mark&) = delete;

    // Invalidates all handles that noted the present number.
    void renew() { counter_.fetch_add(1, std::memory_order_release); }
    [[nodiscard]] const counter& now() const { return counter_; }

private:
    counter& counter_;
};

} // namespace weft
