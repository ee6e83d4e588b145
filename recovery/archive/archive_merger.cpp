#include "recovery/archive/archive_merger.hpp"

#include "recovery/archive/area_objects.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>

namespace weft {
namespace {

// In intervals of the archive; the times are those of the default interval.
constexpr std::int64_t merger_poll_intervals = 6;    // a minute
constexpr std::int64_t common_merge_intervals = 360; // an hour; so long parcels stay, too
constexpr std::int64_t area_merge_intervals = 8'640; // a day

} // namespace

archive_merger::archive_merger(const std::shared_ptr<engine_port>& member)
    : archive_(member, member->options().archive.url, member->options().archive.store),
      interval_ms_(member->options().archive.interval_ms) {}

void archive_merger::note_last_run(std::uint64_t wall_ms) {
    if (!has_looked_) common_merged_ms_ = areas_merged_ms_ = wall_ms;
}

// Periods are those of the calendar, so that they do not begin anew with each process.
bool archive_merger::is_due(engine_port& member, std::uint64_t last_ms,
                            std::int64_t intervals) const {
    const auto period_ms = static_cast<std::uint64_t>(intervals * interval_ms_);
    return member.wall_ms() / period_ms != last_ms / period_ms;
}

void archive_merger::after_overdue(std::function<void()> over) {
    if (!busy_ || !catches_up_) return over();
    on_caught_up_ = std::move(over);
}

// Nothing is planned while needless objects are there: they would be merged again.
void archive_merger::tick(engine_port& member) {
    if (busy_ || member.now() < next_poll_ || (member.finishing() && !catches_up_)) return;
    busy_ = has_looked_ = true;
    if (!needless_.empty()) {
        auto remove = [all = needless_](repository& from) -> result<void> {
            for (const std::string& name : all) {
                if (auto removed = from.store().remove(name); !removed) return removed;
            }
            return {};
        };
        return archive_.run<void>(remove, *this, &archive_merger::take_removal);
    }
    if (is_due(member, areas_merged_ms_, area_merge_intervals)) {
        areas_merged_ms_ = member.wall_ms();
        return archive_.run<names>([](repository& in) { return archived_areas(in.store()); }, *this,
                                   &archive_merger::take_areas);
    }
    if (is_due(member, common_merged_ms_, common_merge_intervals))
        return take_areas(member, names{});
    has_planned_parcels_ = true;
    auto keep_ms = static_cast<std::uint64_t>(common_merge_intervals * interval_ms_);
    archive_.run<steps>(
        [keep_ms, now_ms = member.wall_ms()](repository& in) {
            return plan_parcel_merges(in.store(), now_ms, keep_ms);
        },
        *this, &archive_merger::take_plan);
}

void archive_merger::go_on(engine_port& member) {
    if (!steps_.empty()) {
        archive_.run<names>([step = std::move(steps_.front())](
                                repository& in) { return merge_objects(in.store(), step); },
                            *this, &archive_merger::take_needless);
        return steps_.pop_front();
    }
    if (!areas_.empty()) {
        archive_.run<steps>(
            [area = areas_.front()](repository& in) { return plan_merges(in.store(), area); },
            *this, &archive_merger::take_plan);
        return areas_.pop_front();
    }
    busy_ = false;
    // The process may end soon, and the next one would not know what is needless.
    if (catches_up_ && (!needless_.empty() || !has_planned_parcels_)) return tick(member);
    catches_up_ = false;
    next_poll_ = member.now().after_ms(merger_poll_intervals * interval_ms_);
    if (on_caught_up_) std::exchange(on_caught_up_, {})();
}

void archive_merger::take_areas(engine_port& member, const result<names>& all) {
    if (!all) return give_up(member, all.error());
    common_merged_ms_ = member.wall_ms();
    areas_.assign(all->begin(), all->end());
    if (!areas_.empty()) // brief runs must not all begin with the same areas
        std::ranges::rotate(
            areas_, areas_.begin() + static_cast<std::ptrdiff_t>(member.wall_ms() % areas_.size()));
    areas_.emplace_front();
    go_on(member);
}

void archive_merger::take_plan(engine_port& member, const result<steps>& planned) {
    if (!planned) return give_up(member, planned.error());
    steps_.assign(planned->begin(), planned->end());
    go_on(member);
}

void archive_merger::take_needless(engine_port& member, const result<names>& needless) {
    if (!needless) return give_up(member, needless.error());
    needless_.insert(needless->begin(), needless->end());
    go_on(member);
}

void archive_merger::take_removal(engine_port& member, const result<void>& removed) {
    if (!removed) return give_up(member, removed.error());
    needless_.clear();
    failure_reported_ = false;
    if (catches_up_) return go_on(member);
    busy_ = false;
    next_poll_ = member.now();
}

// Other areas still get their turn.
void archive_merger::give_up(engine_port& member, const error& why) {
    if (!std::exchange(failure_reported_, true)) {
        member.environment().events.on(
            {severity::warning, "archive.not_merged",
             "the archive's small objects could not be merged, so it gets slower to read: " +
                 to_string(why)});
    }
    catches_up_ = false;
    steps_.clear();

    go_on(member);
}

} // namespace weft
