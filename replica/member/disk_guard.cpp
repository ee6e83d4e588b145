#include "replica/member/disk_guard.hpp"

#include "replica/areas/area_report.hpp"
#include "replica/core.hpp"
#include "replica/member/snapshot_room.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/status_report.hpp"
#include "replica/storage/block_store.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t disk_tick_ms = 500;
constexpr std::int64_t refusing_tick_ms = 100; // nobody tells of a file that was removed
constexpr std::uint64_t closed_key_bytes = 16; // to delete a key of an area that is not sampled
constexpr std::uint64_t spilled_bytes_max = 256U << 20U;

// Visits each area: an open one by its driver, a closed one by its summary.
template <class Open, class Closed>
void for_each_area(area_set& areas, driver& member, Open visit_open, Closed visit_closed) {
    std::vector<std::shared_ptr<driver>> open;
    {
        const auto hold = areas.lock();
        for (const auto& [name, area] : areas.held()) {
            if (area.open && !area.open->closing) {
                open.push_back(area.open->engine);
            } else {
                visit_closed(name, area.summary);
            }
        }
    }
    member.with_core([&](core& c) { visit_open(member, c); });
    for (const auto& engine : open) engine->with_core([&](core& c) { visit_open(*engine, c); });
}

std::uint64_t snapshot_bytes_of(const area_summary& closed) {
    return std::min(closed.state_bytes, closed.disk_bytes);
}

} // namespace

disk_guard::disk_guard(area_set& areas)
    : areas_(areas), budget_(*areas.member().options().disk),
      timer_(areas.member().run().make_timer([this] { tick(); })) {
    auto gauge = [&files = areas.member().files(), &store = areas.store()] {
        disk_space out = files.space();
        const std::uint64_t waiting = store.unwritten_bytes();
        out.kept_for_root -= std::min(out.kept_for_root, waiting - std::min(waiting, out.free));
        out.free -= std::min(out.free, waiting);
        return out;
    };
    if (!areas.member().options().keep_snapshot_room.value_or(true) &&
        areas.member().files().open(snapshot_room_file))
        (void)areas.member().files().remove(snapshot_room_file);
    budget_.follow(gauge, [this] { on_measured(); });
    budget_.measure();
    if (budget_.is_tight()) count_demand(); // for the first write
}

disk_guard::~disk_guard() { budget_.follow({}, {}); }

// This is called inside the steps of all areas, so the work is left to a timer.
void disk_guard::on_measured() {
    const bool is_ample = !budget_.is_tight() && !was_low_;
    if (is_ample && !budget_.follows_snapshot()) return;
    const std::uint64_t available = budget_.available_bytes();
    // The next snapshot grows with what is written, so it is counted more often as the reserve comes near.
    const bool has_news =
        budget_.is_low() != was_low_ || budget_.is_short() != was_short_ ||
        std::max(available, counted_at_bytes_) - std::min(available, counted_at_bytes_) >
            std::max(budget_.base_bytes() / 4, budget_.headroom_bytes() / 8);
    if (is_ample && !has_news) return;
    const instant when = areas_.now().after_ms(has_news                   ? 0
                                               : budget_.refuses_writes() ? refusing_tick_ms
                                                                          : disk_tick_ms);
    if (when < due_) timer_->set(due_ = when);
}

void disk_guard::tick() {
    count_demand();
    budget_.measure();
    counted_at_bytes_ = budget_.available_bytes();
    const bool was_low = std::exchange(was_low_, budget_.is_low());
    const bool was_short = std::exchange(was_short_, budget_.is_short());
    due_ = instant::never();
    on_measured();
    areas_.store().reclaim(was_low_);
    follow_blocks();
    if (was_low_ && !was_low) to_open_ = areas_.names();
    if (!was_low_ && !was_low && !was_short_ && !was_short) return;
    areas_.member().post(woken{});
    for (const auto& engine : open_engines(areas_)) engine->post(woken{});
    if (was_low_) open_closed_areas(); // last, because it may close the member
}

void disk_guard::count_demand() {
    disk_demand all;
    auto add = [&all](const std::string& area, std::uint64_t snapshot, std::uint64_t deletion,
                      std::uint64_t keys) {
        all.deletion_bytes += deletion;
        if (snapshot <= all.snapshot_bytes) return;
        all.snapshot_bytes = snapshot;
        all.largest_area = area;
        all.has_keys = keys > 0;
    };
    auto add_open = [&](driver& engine, core& c) {
        if (engine.closed()) return;
        snapshot_size& size = c.data.snapshots.size();
        add(engine.area(), c.data.snapshots.expected_bytes(), size.deletion_bytes(c.state()),
            users_objects(c.state()));
    };
    auto add_closed = [&](const std::string& name, const area_summary& closed) {
        const std::uint64_t snapshot = snapshot_bytes_of(closed);
        add(name, snapshot, std::min(snapshot, closed.objects * closed_key_bytes), closed.objects);
    };
    if (!run_replica_task([&] { for_each_area(areas_, areas_.member(), add_open, add_closed); }))
        return;
    all.cleaning_bytes = areas_.store().cleaning_bytes();
    all.blocked_copies_bytes = areas_.store().blocked_copies_bytes();
    all.is_read_only = areas_.member().options().read_only;
    budget_.set_demand(std::move(all));
    disk& files = areas_.member().files();
    if (budget_.keeps_snapshot_room() && budget_.is_low() && !files.open(snapshot_room_file))
        (void)files.create(snapshot_room_file); // or at the next tick
}

// Blocks are copies, but of keys that are in use. So their files can go only if memory takes them.
void disk_guard::follow_blocks() {
    const engine_options& options = areas_.member().options();
    if (!options.blocks) return;
    block_folder& folder = *options.blocks->folder();
    const memory_budget& memory = *options.memory;
    const std::uint64_t room =
        memory.limit_bytes() - std::min(memory.limit_bytes(), memory.used_bytes());
    const bool fits = folder.disk_bytes() <= std::min(room / 4, spilled_bytes_max);
    if (!folder.set_spilling(was_low_ && fits)) return;
    for (const held_area* area : areas_.all_held()) {
        if (!area->open && !area->stopped && folder.disk_bytes() > 0)
            warn_of_kept_blocks(folder.remove(folder.prefix_of(area->name)),
                                areas_.member().environment().events);
    }
}

// An open area gives up its spare files by itself. Opening one writes a little, so small ones are left alone.
void disk_guard::open_closed_areas() {
    constexpr std::uint64_t worth_opening_bytes = 32U << 10U;
    constexpr std::size_t opened_in_a_tick = 16;
    std::vector<std::string> chosen;
    while (!to_open_.empty() && chosen.size() < opened_in_a_tick &&
           budget_.fits(disk_use::deletion, 0) && areas_.may_open_now(to_open_.back())) {
        const held_area* area = areas_.find(to_open_.back());
        if (area != nullptr && !area->open && area->summary.disk_bytes >= worth_opening_bytes)
            chosen.push_back(area->name);
        to_open_.pop_back();
    }
    const auto areas = areas_.shared_from_this();
    for (const std::string& name : chosen) (void)areas->open_area(name); // it reports its errors
}

disk_status disk_status_of(area_set& areas, driver& member) {
    disk_status out;
    std::uint64_t stored = areas.store().size_bytes();
    std::uint64_t needed = 0;    // by the next start
    std::uint64_t compacted = 0; // what a compaction leaves
    auto add = [&](const std::string& area, std::uint64_t snapshot) {
        compacted += snapshot;
        if (snapshot <= out.snapshot_bytes) return;
        out.snapshot_bytes = snapshot;
        out.largest_area = area;
    };
    for_each_area(
        areas, member,
        [&](driver& engine, core& c) {
            const snapshots& taken = c.data.snapshots;
            const auto& files = taken.kept().snapshots();
            if (engine.is_common()) {
                stored += engine.log_bytes();
                for (const snapshot_info& one : files) stored += one.size_bytes;
            }
            needed += taken.bytes_since() + (files.empty() ? 0 : files.back().size_bytes);
            compacted += taken.kept().awaited_bytes();
            add(engine.area(), taken.expected_bytes());
        },
        [&](const std::string& name, const area_summary& closed) {
            needed += closed.disk_bytes;
            add(name, snapshot_bytes_of(closed));
        });
    out.freeable_bytes = stored - std::min(stored, compacted);
    out.spare_bytes = stored - std::min(stored, needed);
    const disk_budget& budget = *member.options().disk;
    out.reserve_bytes = budget.reserve_bytes();
    if (budget.refuses_writes()) out.remedy = budget.remedy();
    return out;
}

} // namespace weft
