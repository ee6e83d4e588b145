#include "recovery/archive/archive_merger.hpp"

#include "recovery/archive/area_objects.hpp"
#include "replica/member/engine_port.hpp"

namespace weft {
namespace {

// In intervals of the archive; the times are those of the default interval.
constexpr std::int64_t merger_poll_intervals = 6;    // a minute
constexpr std::int64_t first_merge_intervals = 60;   // ten minutes after the start
constexpr std::int64_t common_merge_intervals = 360; // an hour; so long parcels stay, too
constexpr std::int64_t area_merge_intervals = 8'640; // a day

} // namespace

archive_merger::archive_merger(const std::shared_ptr<engine_port>& member)
    : archive_(member, member->options().archive.url, member->options().archive.store),
      interval_ms_(member->options().archive.interval_ms),
      next_poll_(after(*member, merger_poll_intervals)),
      next_common_(after(*member, first_merge_intervals)), next_areas_(next_common_) {}

instant archive_merger::after(engine_port& member, std::int64_t intervals) const {
    return member.now().after_ms(intervals * interval_ms_);
}

// Nothing is planned while needless objects are there: they would be merged again.
void archive_merger::tick(engine_port& member) {
    if (busy_ || member.now() < next_poll_) return;
    busy_ = true;
    if (!needless_.empty()) {
        auto remove = [all = needless_](repository& from) -> result<void> {
            for (const std::string& name : all) {
                if (auto removed = from.store().remove(name); !removed) return removed;
            }
            return {};
        };
        return archive_.run<void>(remove, *this, &archive_merger::take_removal);
    }
    if (member.now() >= next_areas_) {
        next_areas_ = after(member, area_merge_intervals);
        return archive_.run<names>([](repository& in) { return archived_areas(in.store()); }, *this,
                                   &archive_merger::take_areas);
    }
    if (member.now() >= next_common_) return take_areas(member, names{});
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
    next_poll_ = after(member, merger_poll_intervals);
}

void archive_merger::take_areas(engine_port& member, const result<names>& all) {
    if (!all) return give_up(member, all.error());
    next_common_ = after(member, common_merge_intervals);
    areas_.assign(all->begin(), all->end());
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
    busy_ = failure_reported_ = false;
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
    steps_.clear();
    go_on(member);
}

} // namespace weft
