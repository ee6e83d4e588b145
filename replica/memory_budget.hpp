#pragma once
#include <algorithm>
#include <atomic>
#include <cstdint>

namespace weft {

// The memory that the states of all areas of a member share, the common one among them. From any thread.
//
// A limit that the application chose also counts closed areas, because a read opens them. The limit that the
// system sets counts only the open ones.
class memory_budget {
public:
    // `chosen_bytes` is replica_options::memory_bytes_max.
    explicit memory_budget(std::uint64_t chosen_bytes)
        : chosen_bytes_(chosen_bytes == 0 ? UINT64_MAX : chosen_bytes) {}

    // Of the open areas, like the next.
    [[nodiscard]] std::uint64_t used_bytes() const { return used_bytes_.load(relaxed); }
    // What the open areas may take: the nearer of the two limits.
    [[nodiscard]] std::uint64_t limit_bytes() const {
        return std::min(system_bytes_.load(relaxed), left_of_chosen_bytes());
    }
    // Whether the system sets the limit, and not the application.
    [[nodiscard]] bool is_of_system() const { return limit_bytes() < left_of_chosen_bytes(); }

    // For the status: the sum that the nearer limit counts, and that limit; 0 if there is none.
    [[nodiscard]] std::uint64_t shown_bytes() const {
        return used_bytes() + (is_of_system() ? 0 : closed_bytes_.load(relaxed));
    }
    // The limit for shown_bytes; 0 if there is none.
    [[nodiscard]] std::uint64_t shown_limit_bytes() const {
        return is_of_system() ? limit_bytes() : chosen_bytes_ == UINT64_MAX ? 0 : chosen_bytes_;
    }

    // Notes that the state of an open area has changed its size.
    void count(std::uint64_t before_bytes, std::uint64_t after_bytes) {
        used_bytes_.fetch_add(after_bytes - before_bytes, relaxed); // wraps around
    }
    // The same for a closed area.
    void count_closed(std::uint64_t before_bytes, std::uint64_t after_bytes) {
        closed_bytes_.fetch_add(after_bytes - before_bytes, relaxed);
    }
    // The states may take so much before the system runs out.
    void fit(std::uint64_t system_bytes) { system_bytes_ = system_bytes; }

    // Notes that a write was refused for lack of memory: see needs_room.
    void note_refusal() { has_refused_ = true; }
    // Whether a write was refused, and the limit has been exceeded ever since.
    [[nodiscard]] bool needs_room() {
        if (has_refused_.load(relaxed) && used_bytes() < limit_bytes()) has_refused_ = false;
        return has_refused_.load(relaxed);
    }

private:
    static constexpr auto relaxed = std::memory_order_relaxed;

    [[nodiscard]] std::uint64_t left_of_chosen_bytes() const {
        return chosen_bytes_ - std::min(chosen_bytes_, closed_bytes_.load(relaxed));
    }

    const std::uint64_t chosen_bytes_;
    std::atomic<std::uint64_t> system_bytes_{UINT64_MAX};
    std::atomic<std::uint64_t> used_bytes_{0};
    std::atomic<std::uint64_t> closed_bytes_{0};
    std::atomic<bool> has_refused_{false};
};

} // namespace weft
