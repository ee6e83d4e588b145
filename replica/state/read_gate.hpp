#pragma once
#include "base/bytes.hpp"
#include "base/descriptors.hpp"

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace weft {

// Lets threads read the state without the replica's lock. Whoever holds the lock closes the gate while the
// state changes, and waits until all readers have left.
//
//   fresh    a change that ended may not be applied yet. Its keys are pending meanwhile: their
//            readers are refused, and take the lock. So a reader sees every change that ended before it came
//   cost     a reader writes to memory that only threads with the same number share, so readers do not hold
//            up each other. What readers load lies apart from what each write changes. The gate takes
//            some 66 KiB, or 3 KiB
//   threads  readers: any. All other functions: the thread that holds the lock
class read_gate {
    struct alignas(64) counter { // of readers inside; a cache line each
        std::atomic<std::uint32_t> readers{0};
    };

public:
    // How many places the pending keys are spread over, as a power of two. A member may have thousands of
    // areas open, and each has few pending keys.
    static constexpr unsigned many_places = 15;
    static constexpr unsigned few_places = 8; // for an area
    // Pending keys are spread over 2^places places of two bytes each.
    explicit read_gate(unsigned places = many_places)
        : unused_bits_(64 - places), pending_(std::size_t{1} << places) {}

    // The state does not change while a pass lives. Whoever has one takes no lock and no other pass.
    class pass {
    public:
        pass() = default;
        pass(const pass&) = delete;
        pass& operator=(const pass&) = delete;
        ~pass() {
            if (at_ != nullptr) at_->readers.fetch_sub(1, std::memory_order_release);
        }
        explicit operator bool() const { return at_ != nullptr; }

    private:
        friend class read_gate;
        explicit pass(counter* at) : at_(at) {}
        counter* at_ = nullptr;
    };

    // For a reader of the object `key` and what is in it. An empty pass: the key is pending, or the gate
    // stays closed for long, or `holds_lock()`: then nobody else would open it.
    template <class HoldsLock>
    [[nodiscard]] pass enter(std::string_view key, HoldsLock holds_lock) {
        if (home_.left()) return {};
        std::size_t place = number_of_thread() % counters_.size();
        counter& mine = counters_[place];
        // Before `closed_` is read: so either `close` sees this counter, or this reader sees it closed.
        if (std::uint32_t bit = 1U << place; (used_.load() & bit) == 0) used_.fetch_or(bit);
        for (int polls = 0; polls < polls_max; ++polls) {
            if (closed_.load(std::memory_order_relaxed)) {
                if (is_shut() || (polls == 0 && holds_lock())) break;
                pause();
                continue;
            }
            mine.readers.fetch_add(1);
            // It may have been shut while this reader waited, over a change that is half applied.
            if (!closed_.load() && !is_shut() && !is_pending(key)) return pass(&mine);
            mine.readers.fetch_sub(1, std::memory_order_release);
            if (!closed_.load(std::memory_order_relaxed)) break;
        }
        return {};
    }

    // Refuses new readers, and waits until those inside have left.
    void close() {
        if (is_closed()) return;
        closed_.store(true);
        for (std::uint32_t left = used_.load(); left != 0; left &= left - 1) {
            const counter& each = counters_[static_cast<std::size_t>(std::countr_zero(left))];
            if (each.readers.load() != 0) wait_for(each);
        }
    }
    // Lets readers in again, unless keep_closed holds.
    void open() { closed_.store(stays_closed_, std::memory_order_release); }
    // Closes it across several changes, each of which would open it at its end.
    void keep_closed(bool keeps) {
        stays_closed_ = keeps;
        keeps ? close() : open();
    }
    // From now on nobody enters. From any thread.
    void shut() { shut_.store(true); }

    // Closed while one lives, and then as it was before.
    class change {
    public:
        explicit change(read_gate& of) : gate_(&of), opens_(!of.is_closed()) { of.close(); }
        change(const change&) = delete;
        change& operator=(const change&) = delete;
        ~change() {
            if (opens_) gate_->open();
        }
        // Whether the gate was open before.
        [[nodiscard]] bool opens() const { return opens_; }
        // The gate stays closed: what changed may be taken back.
        void go_on() { opens_ = false; }

    private:
        read_gate* gate_;
        bool opens_;
    };

    // A change of that object is not applied yet.
    void add_pending(std::string_view key) {
        pending_[place_of(key)].store(round_.load(std::memory_order_relaxed),
                                      std::memory_order_relaxed);
    }
    // Everything is applied.
    void clear_pending() {
        auto next = static_cast<std::uint16_t>(round_.load(std::memory_order_relaxed) + 1);
        if (next == 0) { // all numbers were used
            for (auto& each : pending_) each.store(0, std::memory_order_relaxed);
            next = 1;
        }
        round_.store(next, std::memory_order_relaxed);
    }

private:
    // The gate is mostly closed for some microseconds. So many polls take longer than that.
    static constexpr int polls_max = 1'000;

    [[nodiscard]] bool is_shut() const { return shut_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool is_closed() const { return closed_.load(std::memory_order_relaxed); }
    [[nodiscard]] std::size_t place_of(std::string_view key) const {
        return hash_of(key) >> unused_bits_;
    }
    [[nodiscard]] bool is_pending(std::string_view key) const {
        return pending_[place_of(key)].load(std::memory_order_relaxed) ==
               round_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] static std::size_t number_of_thread();
    static void pause();
    static void wait_for(const counter& readers);

    std::array<counter, 32> counters_;
    alignas(64) home_process home_; // a forked child has no replica
    std::atomic<bool> shut_{false};
    std::atomic<bool> closed_{false};
    std::atomic<std::uint32_t> used_{0}; // a bit for each counter that a reader ever used
    // Since the pending changes were applied last. A key is pending if its place holds the current round.
    std::atomic<std::uint16_t> round_{1};
    bool stays_closed_ = false;
    unsigned unused_bits_; // of a key's hash
    std::vector<std::atomic<std::uint16_t>> pending_;
};

} // namespace weft
