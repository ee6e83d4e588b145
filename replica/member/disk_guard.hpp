#pragma once
#include "replica/areas/area_set.hpp"
#include "replica/storage/disk_budget.hpp"
#include "replica/types/disk_status.hpp"

namespace weft {

// Keeps a member's disk_budget up to date, and has all areas give up their spare files while the disk is low.
// It does nothing while the disk is not tight. Loop thread only.
class disk_guard {
public:
    // The member is running, and outlives this object.
    explicit disk_guard(area_set& areas);
    disk_guard(const disk_guard&) = delete;
    disk_guard& operator=(const disk_guard&) = delete;
    ~disk_guard();

private:
    void on_measured();
    void tick();
    void count_demand();
    void follow_blocks();
    void open_closed_areas();

    area_set& areas_;
    disk_budget& budget_;
    std::unique_ptr<timer> timer_;
    instant due_ = instant::never();
    std::uint64_t counted_at_bytes_ = UINT64_MAX; // what was available at the last tick
    bool was_low_ = false;                        // at the last tick, like the next
    bool was_short_ = false;
    std::vector<std::string> to_open_; // closed areas that may have spare files
};

// From any thread that holds no area's lock.
[[nodiscard]] disk_status disk_status_of(area_set& areas, driver& member);

} // namespace weft
