#include "clock/system_time.hpp"
#include "clock/time_text.hpp"
#include "json/values.hpp"
#include "node/commands.hpp"
#include "node/commands/timelines.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/expiry.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "recovery/stores/store_url.hpp"
#include "server/http/archive_json.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::uint64_t day_ms = 86'400'000;

std::string size_text(std::uint64_t bytes) { return bytes_text(static_cast<double>(bytes)); }

std::uint64_t stored_bytes(const backup_manifest& of) {
    std::uint64_t out = of.pack_bytes;
    for (const state_part& part : of.parts) out += part.stored_bytes;
    return out;
}

json::object json_of(const listed_backup& one) {
    return {{"name", one.name},
            {"kind", to_string(one.what.kind)},
            {"moment", time_or_null(one.what.moment.wall_ms)},
            {"member", one.what.member},
            {"needs", one.what.base.empty() ? json::value() : json::value(one.what.base)},
            {"stored_bytes", stored_bytes(one.what)},
            {"packs", one.what.packs.size()}};
}

std::string some_of(const std::vector<std::string>& areas) {
    constexpr std::size_t shown = 5;
    std::string out = counted(areas.size(), "area") + ": ";
    for (std::size_t i = 0; i < areas.size() && i < shown; ++i)
        out += (i == 0 ? "" : ", ") + areas[i];
    return areas.size() > shown ? out + ", …; --json names all" : out;
}

// An area that does not change archives no marks. Its newest state holds for as long as the members go on
// archiving the common area.
result<void> extend_by_common(archive_reader& area, archive_reader& common,
                              std::vector<time_range>& ranges) {
    auto later = common.ranges();
    if (!later) return fail(later.error());
    if (ranges.empty() || later->empty()) return {};
    auto newest = area.marked(UINT64_MAX);
    auto reached = area.marked(ranges.back().last_ms);
    if (!newest || !reached) return fail((newest ? reached : newest).error());
    if (reached->covers(*newest))
        ranges.back().last_ms = std::max(ranges.back().last_ms, later->back().last_ms);
    return {};
}

// `store` is `whole`, or an area of it.
int list_backups_of(const backups_command& args, object_store& whole, object_store& store) {
    auto common = archive_reader::open(whole);
    if (!common) return complain(common.error());
    auto archive = args.area.empty() ? common : archive_reader::open(store);
    if (!archive) return complain(archive.error());
    auto ranges = archive->ranges();
    if (!ranges) return complain(ranges.error());
    if (!args.area.empty()) {
        if (auto extended = extend_by_common(*archive, *common, *ranges); !extended)
            return complain(extended.error());
    }
    auto members = common->members();
    if (!members) return complain(members.error());
    auto areas = archived_areas(store);
    if (!areas) return complain(areas.error());
    auto timelines = timelines_of(*archive);
    if (!timelines) return complain(timelines.error());
    if (args.json) {
        json::array backups;
        for (const listed_backup& one : archive->backups()) {
            backups.push_back(json_of(one));
            backups.back().as_object()["ended"] = archive->is_ended(one.what.moment);
        }
        json::array times;
        for (const time_range& one : *ranges)
            times.push_back(json::object{{"first", time_or_null(one.first_ms)},
                                         {"last", time_or_null(one.last_ms)}});
        json::object archived;
        for (const auto& [member, newest_ms] : *members) archived[member] = time_or_null(newest_ms);
        print_content(to_text(json::object{{"cluster", common->about().cluster},
                                           {"areas", json::array(areas->begin(), areas->end())},
                                           {"backups", std::move(backups)},
                                           {"restorable", std::move(times)},
                                           {"timelines", std::move(*timelines)},
                                           {"archived_until", std::move(archived)}}));
        return done;
    }
    print_line((args.area.empty() ? "" : "area '" + args.area + "' of ") + "cluster '" +
               common->about().cluster + "', since " + time_text(archive->about().made_ms));
    if (!areas->empty())
        print_line(some_of(*areas) +
                   ". Sizes below are of the common area; --area NAME lists another one");
    if (!archive->backups().empty()) {
        std::vector<std::vector<std::string>> table{
            {"BACKUP", "KIND", "MOMENT", "MEMBER", "NEEDS", "SIZE"}};
        for (const listed_backup& one : archive->backups()) {
            table.push_back({one.name, std::string(to_string(one.what.kind)),
                             time_text(one.what.moment.wall_ms), one.what.member,
                             one.what.base.empty() ? "-" : one.what.base,
                             size_text(stored_bytes(one.what))});
        }
        print_table(table, 5);
    }
    for (const error& why : archive->damaged()) print_line("damaged: " + why.detail);
    print_timelines(*timelines);
    for (const time_range& one : *ranges)
        print_line("every moment from " + time_text(one.first_ms) + " to " +
                   time_text(one.last_ms) + " can be restored");
    if (ranges->empty())
        print_line(
            "only the moments of the backups can be restored: no node archived its changes here "
            "yet");
    for (const auto& [member, newest_ms] : *members)
        print_line(member + " " +
                   (newest_ms == 0 ? "has archived nothing yet"
                                   : "archived up to " + time_text(newest_ms)));
    return done;
}

int show(const backups_command& args, object_store& store) {
    auto archive = archive_reader::open(store);
    if (!archive) return complain(archive.error());
    auto found = archive->find(args.name);
    if (!found) return complain(found.error());
    const listed_backup& one = **found;
    const backup_manifest& what = one.what;
    std::vector<std::string> chain; // what it needs, the next one first
    for (std::string base = what.base; !base.empty();) {
        chain.push_back(base);
        auto next = archive->find(base);
        base = next ? (*next)->what.base : "";
    }
    std::string needed_by;
    for (const listed_backup& other : archive->backups()) {
        if (other.what.base == one.name) needed_by += (needed_by.empty() ? "" : ", ") + other.name;
    }
    auto parts = read_area_backups(store, one.name, what);
    if (!parts) return complain(parts.error());
    std::vector<std::string> areas;
    json::object of_areas;
    for (const auto& [area, part] : *parts) {
        if (!part.name.empty()) areas.push_back(area);
        of_areas[area] = part.name.empty() ? json::value() : json::value(part.name);
    }
    if (args.json) {
        json::object out = json_of(one);
        out["areas"] = std::move(of_areas);
        auto objects = archive->objects_for(what);
        out["needs_all"] = json::array(chain.begin(), chain.end());
        out["objects"] = json::array(objects.begin(), objects.end());
        out["digest"] = to_string(what.moment.digest);
        out["version_vector"] = json_of(what.moment.vector());
        print_content(to_text(out));
        return done;
    }
    print_line("backup     " + one.name + ", " + std::string(to_string(what.kind)) + ", made by " +
               what.member + " at " + time_text(what.made_ms));
    print_line("moment     " + time_text(what.moment.wall_ms) + ": " +
               counted(what.moment.vector().operations_beyond({}), "operation") + " of " +
               counted(what.moment.applied.size(), "replica id") + ", digest " +
               to_string(what.moment.digest));
    if (what.state) {
        print_line("holds      " + counted(what.state->objects, "object") + " in " +
                   counted(what.parts.size(), "part") + ", " + size_text(stored_bytes(what)) +
                   " as " + std::string(to_string(what.packed)));
    } else {
        print_line("holds      the changes since " + what.base + ", in " +
                   std::to_string(what.packs.size()) + " packs of runs, " +
                   size_text(what.pack_bytes));
    }
    if (!areas.empty()) print_line("holds      " + some_of(areas));
    for (const auto& [area, part] : *parts) {
        if (part.name.empty()) print_line("left out   area " + area + ": " + part.left_out);
    }
    for (const std::string& name : chain) print_line("needs      " + name);
    if (!needed_by.empty()) print_line("needed by  " + needed_by);
    return done;
}

progress_function shown_in(progress_line& line, wait_notice& waiting) {
    return [&line, &waiting](std::string_view what, std::uint64_t done, std::uint64_t all) {
        waiting.moved();
        line.show_count(what, done, all);
    };
}

void print_foreign(const json::array& names) {
    if (names.empty()) return;
    print_line(counted(names.size(), "file") + " that weft has not written, and leaves alone: " +
               plain(names.front()) + (names.size() > 1 ? ", …; --json names all" : ""));
}

int verify_fast(const backups_command& args, object_store& store, wait_notice& waiting) {
    progress_line line = progress_line::for_terminal();
    auto found = check_objects(store, shown_in(line, waiting));
    line.clear();
    if (!found) return complain(found.error());
    bool good = found->damaged.empty() && found->missing.empty();
    const json::array foreign(found->foreign.begin(), found->foreign.end());
    if (args.json) {
        json::array damaged;
        for (const error& why : found->damaged) damaged.push_back(json::string(why.detail));
        json::array missing(found->missing.begin(), found->missing.end());
        print_content(to_text(json::object{{"objects", found->objects},
                                           {"bytes", found->bytes},
                                           {"damaged", std::move(damaged)},
                                           {"missing", std::move(missing)},
                                           {"foreign", foreign}}));
        return good ? done : data_problem;
    }
    print_foreign(foreign);
    for (const error& why : found->damaged) print_line("damaged: " + why.detail);
    for (const std::string& name : found->missing) print_line("missing: " + name);
    print_line(counted(found->objects, "object") + ", " + size_text(found->bytes) + ": " +
               (good ? "all are whole" : "not all are whole"));
    return good ? done : data_problem;
}

int verify(const backups_command& args, wait_notice& waiting) {
    progress_line line = progress_line::for_terminal();
    auto all = verify_archive(args.url,
                              {args.name, args.area, args.store, args.cache_bytes,
                               [&](const std::string& why) { waiting.is_hindered_by(why); }},
                              shown_in(line, waiting));
    line.clear();
    if (!all) return complain(all.error());
    const bool good = std::ranges::none_of(
        *all, [](const verified_moment& one) { return one.problem.has_value(); });
    std::map<verified_kind, json::array> others;
    for (verified_moment& one : *all) {
        if (one.area == args.area) one.area.clear();
        if (one.kind == verified_kind::rules)
            one.kind = verified_kind::moment; // shown as a broken one
        if (one.kind != verified_kind::moment) others[one.kind].emplace_back(one.name);
    }
    std::erase_if(*all,
                  [](const verified_moment& one) { return one.kind != verified_kind::moment; });
    json::array listed;
    std::map<std::string, bool> areas; // whether all of each is good
    std::set<std::string> unarchived;
    const bool has_areas =
        std::ranges::any_of(*all, [](const verified_moment& one) { return !one.area.empty(); });
    const bool has_broken_area = std::ranges::any_of(
        *all, [](const verified_moment& one) { return !one.area.empty() && one.problem; });
    for (const verified_moment& one : *all) {
        for (const std::string& name : one.unarchived_attachments)
            unarchived.insert((one.area.empty() ? "" : "area " + one.area + ", ") + name);
        if (!one.area.empty()) areas.try_emplace(one.area, true).first->second &= !one.problem;
        if (args.json) {
            listed.push_back(json::object{
                {"name", one.name},
                {"area", one.area.empty() ? args.area : one.area},
                {"good", !one.problem},
                {"error", one.problem ? json::value(one.problem->detail) : json::value()},
                {"digest_compared", one.compared},
                {"changes_since_compared", one.unchecked},
                {"changes_replayed", one.changes},
                {"newest_change", time_or_null(one.newest_ms)},
                {"attachments", one.attachments},
                {"unarchived_attachments",
                 json::array(one.unarchived_attachments.begin(), one.unarchived_attachments.end())},
                {"readable_ms", one.readable_ms}});
        } else if (one.problem) {
            print_line((one.area.empty() ? "" : "area " + one.area + ", ") + one.name +
                       ": BROKEN: " + one.problem->detail);
        } else if (one.area.empty()) {
            print_line((has_broken_area ? "common area, " : "") + one.name + ": good; " +
                       digest_text(one.compared, one.unchecked) + "; " +
                       counted(one.changes, "change") + " replayed" +
                       (has_areas ? " in the common area" : "") +
                       (one.newest_ms == 0 ? "" : ", the newest of " + time_text(one.newest_ms)) +
                       "; readable and writable after " + std::to_string(one.readable_ms) + " ms");
        }
    }
    if (args.json) {
        print_content(to_text(json::object{{"moments", std::move(listed)},
                                           {"missing", others[verified_kind::hole]},
                                           {"gaps", others[verified_kind::gap]},
                                           {"foreign", others[verified_kind::foreign]}}));
    } else {
        auto whole =
            std::count_if(areas.begin(), areas.end(), [](const auto& a) { return a.second; });
        const std::string of_all = " of " + counted(areas.size(), "area");
        if (whole > 0) print_line(std::to_string(whole) + of_all + ": good");
        if (whole < std::ssize(areas))
            print_line(std::to_string(std::ssize(areas) - whole) + of_all + ": BROKEN");
        for (const std::string& name : unarchived)
            print_line("only a reference: " + name + "; a restore lacks its bytes");
        print_foreign(others[verified_kind::foreign]);
        for (const json::value& one : others[verified_kind::gap]) {
            print_line(
                "gap: no member had " + plain(one) +
                " in its log; a backup has their result, and the moments before and after can be "
                "restored");
        }
        for (const json::value& one : others[verified_kind::hole])
            print_line("missing: " + plain(one) + "; 'weft backups repair' has members bring them");
    }
    return good ? done : data_problem;
}

int repair(const backups_command& args, object_store& store, wait_notice& waiting) {
    system_time time;
    system_random random;
    progress_line line = progress_line::for_terminal();
    auto outcome = repair_archive(store, time, random, shown_in(line, waiting));
    line.clear();
    if (!outcome) return complain(outcome.error());
    if (args.json) {
        json::array missing;
        for (const missing_runs& one : outcome->left)
            missing.push_back(json::string(to_string(one)));
        print_content(
            to_text(json::object{{"found", outcome->found}, {"missing", std::move(missing)}}));
    } else {
        for (const missing_runs& one : outcome->left)
            print_line("still missing: " + to_string(one));
        print_line(outcome->found == 0
                       ? "nothing is missing"
                       : std::to_string(outcome->found - outcome->left.size()) + " of " +
                             std::to_string(outcome->found) + " gaps were closed");
    }
    return outcome->left.empty() ? done : data_problem;
}

int print_expired(const backups_command& args, const expiry_report& r) {
    if (args.json) {
        json::array backups(r.backups.begin(), r.backups.end());
        print_content(to_text(
            json::object{{"backups", std::move(backups)},
                         {"area_backups", r.area_backups},
                         {"attachments", json::array(r.attachments.begin(), r.attachments.end())},
                         {"marked", r.marked},
                         {"marked_bytes", r.marked_bytes},
                         {"deleted", r.deleted},
                         {"deleted_bytes", r.deleted_bytes},
                         {"doubt", r.doubt.empty() ? json::value() : json::value(r.doubt)},
                         {"restorable_from", time_or_null(r.keeps_from_ms)}}));
        return done;
    }
    if (!r.doubt.empty()) print_error("weft: " + r.doubt);
    std::string would = args.dry_run ? "would be " : "";
    for (const std::string& name : r.backups)
        print_line("backup " + name + " " + (args.dry_run ? "would go" : "is gone"));
    if (r.area_backups > 0)
        print_line(counted(r.area_backups, "backup") + " of areas " + would + "deleted");
    for (const std::string& sha256 : r.attachments)
        print_line("attachment " + sha256 + " is no longer needed");
    if (r.deleted > 0)
        print_line(counted(r.deleted, "object") + ", " + size_text(r.deleted_bytes) + ", " + would +
                   "deleted");
    if (r.marked > 0)
        print_line(counted(r.marked, "object") + ", " + size_text(r.marked_bytes) +
                   ", no longer needed: " +
                   "they go with a later 'weft backups expire', an hour after they were marked");
    if (r.backups.empty() && r.area_backups + r.deleted + r.marked == 0)
        print_line("nothing to delete");
    if (r.keeps_from_ms > 0)
        print_line("moments from " + time_text(r.keeps_from_ms) + " on can be restored");
    return done;
}

} // namespace

int run(const backups_command& args) {
    using what = backups_command::what;
    warn_of_exposed(args.store);
    auto store = open_store(args.url, args.store);
    if (!store) return complain(store.error());
    wait_notice waiting((*store)->place());
    (*store)->set_wait_callback([&](const std::string& why) { waiting.is_hindered_by(why); });
    system_time time;
    auto area = args.area.empty() ? nullptr : open_archived_area(**store, args.area);
    if (!area) return complain(area.error());
    object_store& chosen = *area ? **area : **store;
    switch (args.asked) {
        case what::list: return list_backups_of(args, **store, chosen);
        case what::show: return show(args, chosen);
        case what::verify:
            return args.fast ? verify_fast(args, chosen, waiting) : verify(args, waiting);
        case what::timelines: return run_timelines(args, **store);
        case what::repair: return repair(args, **store, waiting);
        case what::remove: {
            auto gone = delete_backup(**store, args.name, time.wall_ms(), args.area);
            return gone ? print_expired(args, *gone) : complain(gone.error());
        }
        case what::expire: {
            auto gone = expire(**store, args.keep_days * day_ms, args.keep_full, time.wall_ms(),
                               args.dry_run);
            return gone ? print_expired(args, *gone) : complain(gone.error());
        }
    }
    return wrong_usage;
}

} // namespace weft
