#include "replica/storage/disk_budget.hpp"

#include "base/bytes_text.hpp"
#include "base/check.hpp"
#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t disk_poll_ms = 100;

std::uint64_t less_by(std::uint64_t whole, std::uint64_t part) {
    return whole - std::min(whole, part);
}

void raise_to(std::atomic<std::uint64_t>& number, std::uint64_t least) {
    std::uint64_t before = number;
    while (before < least && !number.compare_exchange_weak(before, least)) {
    }
}

} // namespace

disk_budget::disk_budget(disk_space now, std::optional<bool> keeps_snapshot_room)
    : may_keep_snapshot_room_(keeps_snapshot_room.value_or(true)),
      keeps_snapshot_room_(keeps_snapshot_room.value_or(false)), size_(now.size), free_(now.free),
      kept_for_root_(now.kept_for_root) {
    judge();
}

// A tiny disk gets a larger share, because files take whole blocks.
std::uint64_t disk_budget::base_bytes_of(std::uint64_t size) {
    return std::clamp(size / limits::disk_per_deletion_reserve,
                      std::min(size / 8, limits::deletion_reserve_bytes_min),
                      limits::deletion_reserve_bytes_max);
}

std::uint64_t disk_budget::reserve_bytes() const {
    if (!is_known()) return 0;
    const std::uint64_t snapshot =
        keeps_snapshot_room_ ? less_by(snapshot_bytes_, snapshots_claimed_) : 0;
    return base_bytes() + deletion_bytes_ + cleaning_bytes_ + snapshot;
}

std::uint64_t disk_budget::available_bytes() const { return less_by(free_, claimed_); }

std::uint64_t disk_budget::headroom_bytes() const {
    return less_by(available_bytes(), low_bytes());
}

std::uint64_t disk_budget::floor_bytes(disk_use what, std::uint64_t size) const {
    const std::uint64_t base = base_bytes();
    switch (what) {
        case disk_use::growth: return reserve_bytes();
        case disk_use::small_deletion: return base / 2 + deletion_bytes_ + cleaning_bytes_;
        case disk_use::area_snapshot:
        case disk_use::snapshot:
            // That of an emptied state is the last step of the way out, so nothing is kept behind it.
            if (size <= base / 16) return base / 32;
            // A deletion may be half done.
            return base / 2 + deletion_bytes_ +
                   (what == disk_use::area_snapshot ? cleaning_bytes_.load() : 0);
        case disk_use::deletion: return base / 4;
        case disk_use::cleaning: break;
    }
    return base / 64;
}

// The blocks that the file system keeps for root serve only the way out, and no new data.
std::uint64_t disk_budget::free_bytes_for(disk_use what) const {
    return free_ + (what == disk_use::growth ? 0 : kept_for_root_.load());
}

bool disk_budget::fits(disk_use what, std::uint64_t size) const {
    return !is_known() || less_by(free_bytes_for(what), claimed_) >= floor_bytes(what, size) + size;
}

std::uint64_t disk_budget::low_bytes() const {
    return reserve_bytes() + base_bytes() + std::max(refused_bytes_.load(), awaited_bytes_.load());
}

bool disk_budget::refuses_writes() const {
    return is_short() || !fits(disk_use::growth, refused_bytes_);
}

// If even a usual change does not fit, the disk is full. After a huge one, the usual ones go on.
void disk_budget::note_refusal(std::uint64_t size) {
    raise_to(size <= base_bytes() / 2 ? awaited_bytes_ : refused_bytes_, size);
}

void disk_budget::await(std::uint64_t size) { raise_to(awaited_bytes_, size); }

// If it stopped being low at once, the log would take each freed byte before a snapshot could.
void disk_budget::judge() {
    const std::uint64_t available = available_bytes();
    const std::uint64_t snapshot =
        is_low_ && !keeps_snapshot_room_ ? less_by(snapshot_bytes_, snapshots_claimed_) : 0;
    is_low_ = is_known() && available < low_bytes() + snapshot;
    is_tight_ = is_low_ || (is_known() && available < low_bytes() + limits::disk_tight_bytes);
    if (!refuses_writes()) refused_bytes_ = 0;
    if (!is_short()) awaited_bytes_ = 0;
}

std::string disk_budget::remedy_without_deleting() const {
    if (!is_known()) return "";
    const std::uint64_t lacking = less_by(reserve_bytes(), available_bytes());
    return "Even a deletion needs some space: add " +
           std::to_string(std::max(lacking, base_bytes() / 2)) +
           " bytes to this disk, and then delete data";
}

std::string disk_budget::remedy() const {
    const std::uint64_t available = less_by(free_bytes_for(disk_use::deletion), claimed_);
    if (available < base_bytes() / 3 + deletion_bytes_ / 2) return remedy_without_deleting();
    const std::lock_guard hold(mutex_);
    const std::string& area = demand_.largest_area;
    const std::string where = area.empty() ? "the common area" : "area '" + area + "'";
    const std::uint64_t snapshot = demand_.snapshot_bytes;
    const disk_use use = area.empty() ? disk_use::snapshot : disk_use::area_snapshot;
    const std::uint64_t excess =
        less_by(snapshot, less_by(available, floor_bytes(use, UINT64_MAX)));
    const std::uint64_t of_copies = less_by(demand_.blocked_copies_bytes, available);
    const std::uint64_t lacking = less_by(low_bytes(), available_bytes());
    const std::string add =
        "add " + rounded_bytes(std::max({excess, of_copies, lacking})) + " to the disk";
    if (demand_.is_read_only) {
        return "This member is read-only: " + add +
               ", or delete data at another member, and then run 'weft reset --from MEMBER' here";
    }
    if (excess > 0 && !demand_.has_keys) {
        return "Nothing is left to delete in " + where + ", but deleted counters and texts keep " +
               rounded_bytes(snapshot) + " there: " + add;
    }
    if (of_copies > excess) {
        return "Deletions work: delete about " + rounded_bytes(of_copies) +
               " of the oldest data in named areas, so that the rest of their file can be copied. "
               "Or " +
               add;
    }
    const std::string option = !keeps_snapshot_room_
                                   ? ""
                                   : ". With --no-keep-snapshot-room, data may also take the " +
                                         rounded_bytes(snapshot) +
                                         " that are kept for the next snapshot";
    if (excess == 0) {
        return "Deletions work: delete about " + rounded_bytes(lacking) +
               " of this node's data or of other files, or " + add + option;
    }
    return "Deletions work: delete about " + rounded_bytes(excess) + " of the " +
           rounded_bytes(snapshot) + " of data in " + where +
           " at this node, so that a new snapshot fits beside the old one. Or " + add + option;
}

void disk_budget::follow(std::function<disk_space()> gauge, std::function<void()> on_measured) {
    gauge_ = std::move(gauge);
    on_measured_ = std::move(on_measured);
}

void disk_budget::measure(disk_claim* written) {
    if (gauge_) {
        const disk_space now = gauge_();
        size_ = now.size;
        free_ = now.free;
        kept_for_root_ = now.kept_for_root;
    }
    if (written != nullptr) written->release();
    judge();
    if (on_measured_) on_measured_();
}

void disk_budget::poll_now(instant now, disk_claim& written) {
    next_poll_ = now.after_ms(disk_poll_ms);
    measure(&written);
}

void disk_budget::set_demand(disk_demand what) {
    // No deletion takes more log than the writes did, so the sample would be wrong.
    deletion_bytes_ = std::min(what.deletion_bytes, size_ / 2);
    cleaning_bytes_ = std::min(what.cleaning_bytes, size_ / 8);
    snapshot_bytes_ = what.snapshot_bytes;
    if (may_keep_snapshot_room_ && available_bytes() >= low_bytes() + what.snapshot_bytes)
        keeps_snapshot_room_ = true;
    const std::lock_guard hold(mutex_);
    demand_ = std::move(what);
}

// Claims first and checks afterwards, so that two threads cannot both get the last bytes.
bool disk_claim::add(disk_use what, std::uint64_t size) {
    if (!of_ || !of_->is_known()) return true;
    const std::uint64_t claimed = of_->claimed_ += size;
    if (of_->free_bytes_for(what) < claimed + of_->floor_bytes(what, size)) {
        of_->claimed_ -= size;
        return false;
    }
    size_ += size;
    // Until it is counted again.
    if (what == disk_use::growth && of_->keeps_snapshot_room_) of_->snapshot_bytes_ += size;
    if (what == disk_use::snapshot || what == disk_use::area_snapshot) {
        snapshot_bytes_ += size;
        of_->snapshots_claimed_ += size;
    }
    return true;
}

void disk_claim::spend(std::uint64_t size) {
    if (size_ == 0) return;
    size = std::min(size, size_);
    size_ -= size;
    // Until it is measured again.
    of_->kept_for_root_ = less_by(of_->kept_for_root_, less_by(size, of_->free_));
    of_->free_ = less_by(of_->free_, size);
    of_->claimed_ -= size;
}

void disk_claim::release() {
    if (size_ > 0) WEFT_CHECK(of_->claimed_.fetch_sub(size_) >= size_);
    if (snapshot_bytes_ > 0) of_->snapshots_claimed_ -= snapshot_bytes_;
    size_ = snapshot_bytes_ = 0;
}

} // namespace weft
