#include "clock/time_text.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "recovery/disk/encrypted_disk.hpp"
#include "recovery/disk/silent_events.hpp"
#include "tests/sim/area_world.hpp"

#include <algorithm>

// The archive in a world with areas: backups, moments, and offices that come back from it.
namespace weft::sim {
namespace {

// Clocks are wrong by up to 5 s, and the archive's times are exact to a second.
constexpr std::int64_t moment_error_ms = 7'000;
// More than any absence. A clock that is behind by less, and is set before the link is back, cannot be seen.
constexpr std::int64_t slow_clock_ms = 3 * std::int64_t{3'600'000};
constexpr std::int64_t archived_ms_max = 300'000;
constexpr std::int64_t timeline_begun_ms = 30'000; // after a fork has healed

} // namespace

// The office goes on making changes in several areas while its backup runs.
void area_world::make_backup(std::size_t index, random_generator& random) {
    auto point = std::make_shared<restore_point>();
    point->name = "backup" + std::to_string(counts_["backup"]);
    for (const holding& h : members_[index].areas) point->least |= h.seen;
    auto ended = std::make_shared<bool>(false);
    back_up(*at(index), "sim",
            {.kind = static_cast<backup_kind>(random.below(3)),
             .name = point->name,
             .store = {.plain = true}},
            [this, point, ended, life = members_[index].life,
             index](const result<backup_status>& made) {
                if (members_[index].life != life) return;
                *ended = true;
                note(point->name + (made ? " is made" : ": " + to_string(made.error())));
                if (made) restore_points_.push_back(*point);
            });
    for (int left = 12; left > 0 && !*ended && at(index).active(); --left) {
        std::size_t first = model_.size();
        write(index, 2, random);
        for (; first < model_.size(); ++first) point->whole.set(first);
        run_ms(random.between(1, 30));
    }
}

// What an office has for a while belongs to a moment in that while.
void area_world::note_moment(std::size_t index) {
    restore_point point;
    point.wall_ms = wall_ms() + moment_error_ms;
    point.name = time_text(static_cast<std::uint64_t>(point.wall_ms));
    for (const holding& h : members_[index].areas) point.least |= h.kept;
    bool healthy = !at(index).disk_fault() && cluster_.now_ms() > members_[index].full_until_ms;
    after_ms(2 * moment_error_ms, [this, point, healthy, calm = calm_from_ms_] {
        restore_points_.push_back(point);
        if (!healthy || calm != calm_from_ms_) restore_points_.back().least = {};
    });
}

// What the gateway writes meanwhile is stamped too early, and belongs to no earlier moment all the same.
void area_world::slow_down_clock(std::size_t index, random_generator& random) {
    restore_point before;
    before.wall_ms = wall_ms() - moment_error_ms - 1'000;
    before.name = time_text(static_cast<std::uint64_t>(before.wall_ms));
    restore_points_.push_back(before);
    std::int64_t for_ms = random.between(1'000, 20'000);
    cut_off({index}, for_ms / 2);
    take_down(index, true, 0);
    members_[index].slow_clock = true;
    at(index).set_skew_ms(-slow_clock_ms);
    after_ms(for_ms, [this, index] { at(index).set_skew_ms(0); });
    start(index);
    for (int left = 3; left > 0 && at(index).active(); --left) write(index, 1, random);
}

result<restore_report> area_world::restore_into(sim_directory& into, const restore_options& how) {
    sim_time time(cluster_.timeline(), 0, 0);
    sim_loop run(cluster_.timeline(), time);
    sim_random chance(random_.fork());
    silent_events nobody;
    auto files = open_with_key(std::make_unique<sim_disk>(into, run, time, [] { return 0; }),
                               how.dir_key, nobody, &chance);
    if (!files) return fail(files.error());
    store_->unreachable = false;
    return restore(*store_->open(), {time, chance, **files, run, nobody}, how);
}

// The others have just written on top of each other's changes, so the archive may have a change without its
// causes.
void area_world::replace(std::size_t index, random_generator& random) {
    for (std::size_t turn = 0; turn < 6; ++turn) {
        std::size_t writer =
            random.chance(0.8) ? turn % drawn_.full : random.below(members_.size());
        auto part =
            draw_write(writer, random.chance(0.7) ? 0 : draw_held(writer, random), false, random);
        if (part) part->number = model_.size();
        if (part) (void)commit_parts(writer, {*part}, random);
        if (devices_) devices_->work(random);
        run_ms(random.between(1, 500));
    }
    run_ms(random.between(0, 2'500));
    std::size_t losses = losses_.size();
    lose_disk(index, random);
    if (losses_.size() == losses || members_[index].gone) return;
    with_setting_.clear(); // the archive may not have them yet
    auto done = restore_into(at(index).directory(),
                             {.replace = at(index).name(), .dir_key = options_.key_of(index)});
    note(at(index).name() +
         (done ? " is restored" : " is not restored: " + to_string(done.error())));
    if (!done) ++counts_["not replaced"];
}

// In the healed world the archive catches up. Then all that it promised can be restored.
void area_world::check_archive() {
    if (!store_) return;
    auto wanted_ms = static_cast<std::uint64_t>(wall_ms() + moment_error_ms);
    for (std::size_t office = 0; office < drawn_.full; ++office) {
        std::int64_t end_ms = cluster_.now_ms() + archived_ms_max;
        while (!members_[office].gone && problems_.empty()) {
            archive_status now = at(office)->status().value().archive.value();
            if (now.complete_ms >= wanted_ms) break;
            // Members that have all lost their disks are a new cluster, which the archive must refuse.
            is_archive_foreign_ = now.error.starts_with(to_string(errc::wrong_cluster)) &&
                                  std::ranges::all_of(members_, &member_state::wiped);
            if (is_archive_foreign_) return;
            if (cluster_.now_ms() > end_ms)
                return problem("the archive's time stands still at " + at(office).name() + ": " +
                               now.error);
            run_ms(5'000);
        }
    }
    check_only_archived(check_restore({.name = "latest", .least = all_writes()}));
    for (const restore_point& point : restore_points_) {
        if (problems_.empty()) check_restore(point);
    }
    sim_time time(cluster_.timeline(), 0, 0);
    auto verified = verify_archive(*store_->open(), time, "");
    if (!verified) return problem("the archive cannot be verified: " + to_string(verified.error()));
    for (const verified_moment& one : *verified) {
        if (one.problem && !files_.is_about_freed_file(*one.problem))
            problem("verify of '" + one.area + "' " + one.name + ": " + to_string(*one.problem));
    }
}

write_set area_world::all_writes() {
    write_set out;
    for (std::size_t area = 0; area < model_.areas(); ++area)
        out |= held(holders(area)[0], area).seen;
    return out;
}

// What only the archive has comes back, or an office says so.
void area_world::check_only_archived(const write_set& archived) {
    if ((archived & ~all_writes()).none()) return;
    run_ms(120'000);
    await_equal(false);
    write_set left = archived & ~all_writes();
    for (std::size_t office = 0; office < drawn_.full; ++office) {
        if (!members_[office].gone &&
            !at(office)->status().value().archive.value().only_there.empty())
            return;
    }
    if (left.any())
        problem("only the archive has the writes " + tell_writes(left) + ", and nobody says so");
}

// The archive may have a gap at a time, and members may have been on two branches then.
bool area_world::may_be_refused(const restore_point& point, const error& why) const {
    if (why.code != errc::dot_reused) return point.wall_ms != 0;
    return std::ranges::any_of(forks_, [&](const time_bounds& open) {
        return open.earliest_ms - moment_error_ms <= point.wall_ms &&
               point.wall_ms <= open.latest_ms + moment_error_ms + timeline_begun_ms;
    });
}

write_set area_world::check_restore(const restore_point& point) {
    std::string what = "the restore of " + point.name;
    auto wrong_at = [this](std::string text) {
        problem(std::move(text));
        return write_set();
    };
    simulation apart({options_.seed});
    host& copy = apart.add({.name = "copy", .cluster = "copy"}, false);
    copy.set_skew_ms(cluster_.now_ms());
    auto report = restore_into(copy.directory(),
                               {.when = {point.name}, .as_cluster = "copy", .name = "copy"});
    if (!report && may_be_refused(point, report.error())) {
        note(what + " is refused: " + to_string(report.error()));
        return {};
    }
    if (!report) return wrong_at(what + " fails: " + to_string(report.error()));
    if (auto started = copy.start(); !started)
        return wrong_at(what + " does not start: " + to_string(started.error()));
    ++counts_["restored"];
    write_set all;
    for (std::size_t area = 0; area < model_.areas(); ++area) {
        replica opened = copy->area(model_.name(area));
        area_content has = content_of(opened);
        std::string wrong = model_.check(area, has);
        if (wrong.empty())
            wrong = model_.check_leases(opened, has.writes, {wall_ms() - 1, wall_ms() + 1});
        if (!wrong.empty()) return wrong_at(what + ", " + model_.title(area) + ": " + wrong);
        all |= has.writes;
        if (point.name.starts_with("backup"))
            restored_backups_.push_back({point.name, area, has, lasting_keys(opened)});
    }
    files_.check_restore(apart, copy, *report, point.name == "latest");
    if (devices_) devices_->check_restore(copy, point.name == "latest");
    bool may_lack = !report->unknown_areas.empty() || !report->open.empty() || disks_lost() > 0;
    if (write_set lacks = point.least & ~all; lacks.any() && !(point.wall_ms != 0 && may_lack))
        return wrong_at(what + " lacks the writes " + tell_writes(lacks));
    // An office's notes of when a gateway was linked may be lost with its disk. Otherwise the report names
    // the members whose clock alone dates a change.
    bool is_dated = (disks_lost() == 0 && report->by_own_clock.empty()) ||
                    std::ranges::none_of(members_, &member_state::slow_clock);
    for (std::size_t write = 0; write < written_ms_.size() && point.wall_ms != 0 && is_dated;
         ++write) {
        if (!all[write] || written_ms_[write] <= point.wall_ms + moment_error_ms) continue;
        return wrong_at(what + " has write " + std::to_string(write) + ", which was made " +
                        std::to_string(written_ms_[write] - point.wall_ms) + " ms later");
    }
    for (const joint_change& change : joints_) {
        write_set parts;
        for (std::size_t part : change.parts) parts.set(part);
        if ((parts & point.whole).none() || (parts & all).none() || (parts & ~all).none()) continue;
        return wrong_at(what + " has half of a change: " + tell_writes(parts & all) + " without " +
                        tell_writes(parts & ~all));
    }
    return all;
}

} // namespace weft::sim
