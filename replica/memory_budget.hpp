#pragma once
#include <algorithm>
#include <atomic>
#include <cstdint>

namespace weft {

// The memory that the states of all open areas of a member share, the common one among them. From any thread.
class memory_budget {
public:
    // `chosen_bytes` is replica_options::memory_bytes_max.
    explicit memory_budget(std::uint64_t chosen_bytes)
        : chosen_bytes_(chosen_bytes == 0 ? UINT64_MAX : chosen_bytes),
          limit_bytes_(chosen_bytes_) {}

    [[nodiscard]] std::uint64_t used_bytes() const { return used_bytes_.load(relaxed); }
    // UINT64_MAX if none was chosen, and the system has not said what it has.
    [[nodiscard]] std::uint64_t limit_bytes() const { return limit_bytes_.load(relaxed); }
    [[nodiscard]] bool is_exceeded() const { return used_bytes() > limit_bytes(); }
    // Whether the system sets the limit, and not the application.
    [[nodiscard]] bool is_of_system() const { return limit_bytes() != chosen_bytes_; }

    void count(std::uint64_t before_bytes, std::uint64_t after_bytes) {
        used_bytes_.fetch_add(after_bytes - before_bytes, relaxed); // wraps around
    }
    // The states may take so much before the system runs out.
    void fit(std::uint64_t system_bytes) { limit_bytes_ = std::min(chosen_bytes_, system_bytes); }

private:
    static constexpr auto relaxed = std::memory_order_relaxed;

    const std::uint64_t chosen_bytes_;
    std::atomic<std::uint64_t> limit_bytes_;
    std::atomic<std::uint64_t> used_bytes_{0};
};

} // namespace weft
