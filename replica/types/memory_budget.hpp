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
    // How much the states may take before the system runs out, if they take that much now and at most.
    using gauge = std::uint64_t (*)(std::uint64_t used_bytes, std::uint64_t peak_bytes);

    // `chosen_bytes` is replica_options::memory_bytes_max.
    explicit memory_budget(std::uint64_t chosen_bytes, gauge of_system = nullptr)
        : chosen_bytes_(chosen_bytes == 0 ? UINT64_MAX : chosen_bytes), gauge_(of_system) {}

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
        if (used_bytes() > next_fit_bytes_.load(relaxed)) fit();
    }
    // The same for a closed area.
    void count_closed(std::uint64_t before_bytes, std::uint64_t after_bytes) {
        closed_bytes_.fetch_add(after_bytes - before_bytes, relaxed);
    }
    // So much of what `count` gets is not allocated yet: packed keys need it when they expire.
    void count_reserved(std::uint64_t before_bytes, std::uint64_t after_bytes) {
        reserved_bytes_.fetch_add(after_bytes - before_bytes, relaxed);
    }
    // Asks the gauge. That happens again well before the states reach the limit that it gives.
    void fit() {
        constexpr std::uint64_t step_bytes_min = 256U << 10U;
        if (gauge_ == nullptr) return;
        std::uint64_t used = used_bytes();
        const std::uint64_t reserved = std::min(used, reserved_bytes_.load(relaxed));
        peak_bytes_ = std::max(peak_bytes_.load(), used - reserved);
        std::uint64_t limit = gauge_(used, peak_bytes_);
        // The gauge has given half of the free memory, and the reserved memory is still free.
        if (limit != UINT64_MAX) limit -= std::min(limit, reserved) / 2;
        system_bytes_ = limit;
        next_fit_bytes_ = used + std::max(step_bytes_min, (limit - std::min(limit, used)) / 4);
    }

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
    const gauge gauge_;
    std::atomic<std::uint64_t> next_fit_bytes_{UINT64_MAX};
    std::atomic<std::uint64_t> peak_bytes_{0};
    std::atomic<std::uint64_t> system_bytes_{UINT64_MAX};
    std::atomic<std::uint64_t> used_bytes_{0};
    std::atomic<std::uint64_t> closed_bytes_{0};
    std::atomic<std::uint64_t> reserved_bytes_{0};
    std::atomic<bool> has_refused_{false};
};

} // namespace weft
