#pragma once
#include "base/env.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

namespace weft {

class disk_claim;

// What somebody wants to write. Each use has to leave enough of the disk for the uses below it.
enum class disk_use : std::uint8_t {
    growth,         // a change that adds data, or a peer's run or state
    small_deletion, // it takes more of the log than its share of the reserve
    area_snapshot,  // the store of the areas needs further room, to free the old files
    snapshot,
    deletion, // also weft's own records
    cleaning  // the copies that free a segment of the areas' store
};

// What the way out of a full disk would take, over all areas.
struct disk_demand {
    std::uint64_t deletion_bytes = 0; // of log, to delete every key in large changes
    std::uint64_t cleaning_bytes = 0; // to free one segment of the areas' store
    std::uint64_t snapshot_bytes = 0; // of the largest area
    // The rest is only for the remedy.
    std::string largest_area = {};
    bool has_keys = true;                   // that area
    std::uint64_t blocked_copies_bytes = 0; // as in area_store
    bool is_read_only = false;
};

// Owns the account of a member's free disk space, and decides what may still be written.
// docs/internals/decisions/0025-a-reserve-for-deletions.md says why. From any thread, unless noted.
//
//   tight   less than limits::disk_tight_bytes is left beside the reserve. Only then are changes counted
//   low     the reserve is near. The member gives up spare files, until its next snapshot fits again
//   short   only the reserve is left, so nothing may grow
//
// A disk of unknown size is none of these.
class disk_budget {
public:
    // With `keeps_snapshot_room` the reserve also holds the largest snapshot. Unset, it does so from the
    // first moment when that fits.
    disk_budget(disk_space now, std::optional<bool> keeps_snapshot_room);

    // The part of the reserve that depends only on the size of the disk.
    [[nodiscard]] static std::uint64_t base_bytes_of(std::uint64_t size);
    [[nodiscard]] std::uint64_t base_bytes() const { return base_bytes_of(size_); }
    [[nodiscard]] std::uint64_t reserve_bytes() const;
    // What is free, and not claimed.
    [[nodiscard]] std::uint64_t available_bytes() const;
    // What may still be written until the disk is low.
    [[nodiscard]] std::uint64_t headroom_bytes() const;

    [[nodiscard]] bool keeps_snapshot_room() const { return keeps_snapshot_room_; }
    // Whether the size of the next snapshot matters, also while the disk is not tight.
    [[nodiscard]] bool follows_snapshot() const { return is_known() && may_keep_snapshot_room_; }
    [[nodiscard]] bool is_known() const { return size_ > 0; }
    [[nodiscard]] bool is_tight() const { return is_tight_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool is_low() const { return is_low_; }
    [[nodiscard]] bool is_short() const { return !fits(disk_use::growth, awaited_bytes_); }
    // Whether it is short, or a change that was refused would still be.
    [[nodiscard]] bool refuses_writes() const;
    [[nodiscard]] bool fits(disk_use what, std::uint64_t size) const;

    // A change of that size was refused, so spare files are to go.
    void note_refusal(std::uint64_t size);
    // A peer's run of that size waits. The disk counts as short until the run fits.
    void await(std::uint64_t size);
    // For people: how much to delete, or how much space to add.
    [[nodiscard]] std::string remedy() const;
    [[nodiscard]] std::string remedy_without_deleting() const;

    // ---- on the loop

    // `gauge` gives the disk's space, less what waits for it. `on_measured` follows each use of it.
    void follow(std::function<disk_space()> gauge, std::function<void()> on_measured);
    // Asks the gauge. The bytes of `written` are on the disk now, so that claim ends.
    void measure(disk_claim* written = nullptr);
    // After a step. It measures at once if the disk is tight, and else a few times a second.
    void poll(instant now, disk_claim& written) {
        if (is_tight() || now >= next_poll_) poll_now(now, written);
    }
    void set_demand(disk_demand what);

private:
    friend class disk_claim;

    [[nodiscard]] std::uint64_t floor_bytes(disk_use what, std::uint64_t size) const;
    [[nodiscard]] std::uint64_t free_bytes_for(disk_use what) const;
    [[nodiscard]] std::uint64_t low_bytes() const;
    void poll_now(instant now, disk_claim& written);
    void judge();

    const bool may_keep_snapshot_room_;
    std::atomic<bool> keeps_snapshot_room_;
    std::atomic<std::uint64_t> size_;
    std::atomic<std::uint64_t> free_;
    std::atomic<std::uint64_t> kept_for_root_;
    std::atomic<std::uint64_t> claimed_{0};
    std::atomic<std::uint64_t> refused_bytes_{0};
    std::atomic<std::uint64_t> awaited_bytes_{0};
    std::atomic<std::uint64_t> deletion_bytes_{0}; // these three are as in disk_demand
    std::atomic<std::uint64_t> cleaning_bytes_{0};
    std::atomic<std::uint64_t> snapshot_bytes_{0};
    std::atomic<std::uint64_t> snapshots_claimed_{0}; // the whole claims of those under way
    std::atomic<bool> is_tight_{false};
    std::atomic<bool> is_low_{false};
    mutable std::mutex mutex_; // for the next
    disk_demand demand_;

    std::function<disk_space()> gauge_;
    std::function<void()> on_measured_;
    instant next_poll_;
};

// Space that its owner is about to write. Nobody else gets it until the claim ends. One thread at a time.
class disk_claim {
public:
    explicit disk_claim(std::shared_ptr<disk_budget> of) : of_(std::move(of)) {}
    disk_claim(const disk_claim&) = delete;
    disk_claim& operator=(const disk_claim&) = delete;
    ~disk_claim() { release(); }

    // False, with nothing added, if so many bytes do not fit. Without a budget everything fits.
    [[nodiscard]] bool add(disk_use what, std::uint64_t size);
    void take_over(disk_claim& other) { size_ += std::exchange(other.size_, 0); }
    // So much of it was written.
    void spend(std::uint64_t size);
    void release();

private:
    std::shared_ptr<disk_budget> of_;
    std::uint64_t size_ = 0;
    std::uint64_t snapshot_bytes_ = 0;
};

} // namespace weft
