#pragma once
#include "base/result.hpp"
#include "clock/device_clock.hpp"
#include "replica/areas/pending_changes.hpp"
#include "replica/history/expiry_reports.hpp"
#include "replica/runtime/driver_host.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

namespace weft {

class area_set;
class driver;
struct held_area;

// The part of a driver's host that connects it with the other areas of its member.
struct area_ties : driver_host {
    std::shared_ptr<area_set> all; // null in a driver that stands for an area which is not held
    pending_counter pending;       // for the loop
    // The rest is for drivers of other areas than the common one.
    std::weak_ptr<driver> member; // the driver of the common area
    held_area* held = nullptr;    // while the driver is open; for the loop

    std::atomic<bool> awaits{false}; // reads of what is missing answer not_here_yet
    // The next start opens this area, because unfinished work goes on only while it is open. Loop thread
    // only.
    bool opens_at_start = false;
};

// What the area_set learns of a core after each step.
struct core_glance {
    // Of other areas than the common one.
    std::uint64_t operations = 0; // that are applied
    bool caught_up = false; // every channel has brought and taken what there was when it opened
    bool stopped = false;
    bool has_lag = false;               // a linked peer has not acknowledged all
    bool expires = false;               // some object has an expiry
    bool has_moved = false;             // as in expiry_holds
    bool is_to_be_released = false;     // somebody has removed the area
    bool wants_links = false;           // for presence, messages or a report of expiry
    bool wants_archive_listing = false; // as in `forks`
    std::uint64_t backlogs = 0;         // expiry_holds::mark_of_backlogs
    // Of all.
    bool has_confirmation_news = false; // that has to be stored
    bool has_taken_back = false;        // a confirmation
    std::uint64_t awaited_writes = 0;   // earlier_writes::revision
    bool has_attachment_news = false;
    bool awaits = false;
    // Of the common area.
    std::uint64_t member_news = 0; // membership::news
    std::uint64_t format_news = 0; // member_formats::revision
    std::uint64_t rule_news = 0;   // rule_keeper::news
    std::uint64_t level_news = 0;  // old_readers::news
    std::uint64_t area_givers = 0; // as in initial_sync
    bool is_removed = false;
    bool takes_changes = true;
    bool hears_of_restore = false; // members refuse this device as a restored one would
    clock_standing clock;
    std::optional<members_time> time_of_members; // on a device
    std::int64_t clock_offset_ms = 0;            // clocks::offset_ms
    std::uint64_t clock_behind_ms = 0;           // of this machine, where most members say so

    bool operator==(const core_glance&) const = default;
};

} // namespace weft
