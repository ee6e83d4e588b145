#include "recovery/repair_areas.hpp"

#include "recovery/disk/envelope.hpp"
#include "recovery/disk/snapshot.hpp"
#include "recovery/disk/volume.hpp"
#include "recovery/disk/volume_salvage.hpp"
#include "recovery/open_area.hpp"
#include "recovery/replay.hpp"
#include "replica/areas/area_summary.hpp"
#include "replica/storage/small_file.hpp"
#include "replica/types/area_status.hpp"

#include <algorithm>

namespace weft {
namespace {

// Without this file a start opens the area, and so does not rely on what it was before the repair.
constexpr std::string_view area_summary_file = "area.weft";

result<void> repair_area(env environment, disk& files, const std::string& area,
                         engine_options options, bool dry_run, repair_report& report) {
    if (area.empty()) return {}; // that directory is the member's own
    options.cluster = cluster_of_area(options.cluster, area);
    options.area = area;
    auto done = repair_history(
        {environment.time, environment.random, files, environment.run, environment.events},
        environment.files, options, dry_run);
    if (!done) return fail(done.error().code, "area '" + area + "': " + done.error().detail);
    bool changed = done->needed || !done->regained.empty();
    if (changed && !dry_run) (void)files.remove(area_summary_file);
    report.needed = report.needed || done->needed;
    for (std::string& line : describe(*done))
        report.of_areas.push_back("area '" + area + "': " + line);
    return {};
}

result<void> put_volume_aside(disk& files, repair_report& report) {
    auto names = files.list();
    if (!names) return fail(names.error());
    for (const std::string& name : *names) {
        if (!is_volume_file(name)) continue;
        auto aside = put_aside(files, name);
        if (!aside) return fail(aside.error());
        report.aside.push_back(*aside);
    }
    return {};
}

result<void> write_salvaged(disk& into, const salvaged_files& files) {
    for (const auto& [name, content] : files) {
        if (name == area_summary_file) continue;
        auto made = into.create(name);
        if (!made) return fail(made.error());
        if (auto written = (*made)->append(content); !written) return written;
    }
    return {};
}

result<void> check_damaged_areas(env environment, const engine_options& options,
                                 repair_report& report) {
    auto all = salvage_volume(environment.files, options.cluster);
    if (!all) return fail(all.error());
    for (const auto& [area, files] : *all) {
        auto read = open_salvaged(files, environment.files.place() + " (area " + area + ")");
        if (auto seen = repair_area(environment, *read, area, options, true, report); !seen)
            return seen;
    }
    return {};
}

struct common_facts {
    version_vector held;  // for the records that depend on it
    bool partial = false; // as the list of members has this member
};
result<common_facts> read_common(env environment, const engine_options& options) {
    auto kept = list_snapshots(environment.files);
    if (!kept) return fail(kept.error());
    std::optional<identity> known = load_identity(environment.files).value_or(std::nullopt);
    auto there = replay_directory(environment, *kept, options, known);
    if (!there) return fail(there.error());
    catalogue members = read_catalogue(there->start.state->state());
    const listed_member* self = known ? members.find(known->member) : nullptr;
    return common_facts{there->start.state->applied(), self != nullptr && self->what.partial};
}

result<void> renew_volume(env environment, const engine_options& options, repair_report& report) {
    auto all = salvage_volume(environment.files, options.cluster);
    if (!all) return fail(all.error());
    auto common = read_common(environment, options);
    if (!common) return fail(common.error());
    if (auto aside = put_volume_aside(environment.files, report); !aside) return aside;
    auto volume = open_volume(environment, {.cluster = options.cluster, .copied = true});
    if (!volume) return fail(volume.error());
    for (auto& [area, files] : *all) {
        auto into = (*volume)->directory(area);
        result<void> done = write_salvaged(*into, std::exchange(files, {}));
        if (done) done = repair_area(environment, *into, area, options, false, report);
        if (done) done = (*volume)->sync_now();
        if (!done) return done;
    }
    // The damage may have hit the volume's own note that the member is partial. A full member may have lost
    // whole areas, which must not read as empty.
    auto noted = common->partial ? note_partial(**volume)
                                 : write_whole(*(*volume)->directory(""), promoted_name, {});
    if (!noted) return noted;
    return (*volume)->close();
}

result<void> repair_in_volume(env environment, const engine_options& options,
                              repair_report& report) {
    auto common = read_common(environment, options);
    if (!common) return fail(common.error());
    auto volume = open_volume(
        environment,
        {.cluster = options.cluster, .common = std::move(common->held), .blocks_loop = true});
    if (!volume) return fail(volume.error());
    for (const std::string& area : (*volume)->names()) {
        result<void> done =
            repair_area(environment, *(*volume)->directory(area), area, options, false, report);
        if (done) done = (*volume)->sync_now();
        if (!done) return done;
    }
    return (*volume)->close();
}

} // namespace

result<void> repair_areas(env environment, const engine_options& options, bool dry_run,
                          repair_report& report) {
    auto names = environment.files.list();
    if (!names) return fail(names.error());
    if (std::none_of(names->begin(), names->end(), is_volume_file)) return {};
    auto whole = check_volume(environment, options.cluster);
    if (!whole && whole.error().code != errc::log_damaged) return whole;
    if (!whole) {
        const std::string& why = whole.error().detail;
        report.needed = true;
        report.end_known = false;
        report.found.push_back(why.substr(0, why.find(damage_remedy)));
    }
    if (dry_run && whole) {
        return read_intact_volume(
            environment, options.cluster, [&](const std::string& area, disk& files) {
                return repair_area(environment, files, area, options, true, report);
            });
    }
    if (dry_run) return check_damaged_areas(environment, options, report);
    return whole ? repair_in_volume(environment, options, report)
                 : renew_volume(environment, options, report);
}

} // namespace weft
