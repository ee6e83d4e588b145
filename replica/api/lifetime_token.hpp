#pragma once
#include <atomic>
#include <cstdint>

namespace weft {

// Tells handles whether the replica or the transaction that they borrow still lives. The counter is never
// freed, so a handle may read it at any time. Later tokens reuse the counter and go on counting, so an old
// handle finds a number other than its own.
class lifetime_token {
public:
    // The number that a handle notes, and compares later.
    using counter = std::atomic<std::uint64_t>;

    lifetime_token();
    ~lifetime_token();
    lifetime_token(const lifetime_token&) = delete;
    lifetime_token& operator=(const lifetime_token&) = delete;

    // Invalidates all handles that noted the present number.
    void renew() { counter_.fetch_add(1, std::memory_order_release); }
    // The counter. It may still be read after this object is gone.
    [[nodiscard]] const counter& now() const { return counter_; }

private:
    counter& counter_;
};

} // namespace weft
