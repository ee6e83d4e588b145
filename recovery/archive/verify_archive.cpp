#include "recovery/archive/verify_archive.hpp"

#include "base/unreadable_block.hpp"
#include "clock/system_time.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/foreign_objects.hpp"
#include "recovery/archive/parcel.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/rule_notes.hpp"
#include "recovery/archive/unlisted_references.hpp"
#include "recovery/scratch_blocks.hpp"
#include "recovery/stores/store_url.hpp"

#include <set>

namespace weft {
namespace {

// Reads the attachments of one area's moments, each part once.
class attachment_check {
public:
    explicit attachment_check(object_store& store) : store_(store) {}

    // `copier` is the member that has copied all the files which it had at that moment; empty if none has.
    result<void> check(const keyspace& state, std::span<const time_range> restorable,
                       const std::string& copier, verified_moment& out,
                       const progress_function& progress) {
        for (const attachment_entry& one : unlisted_references(state))
            out.unarchived_attachments.push_back(shown_attachment("", one));
        if (!has_attachment_table(state)) return {};
        if (!objects_) objects_ = attachment_objects(store_);
        if (!*objects_) return fail(objects_->error());
        result<void> good;
        auto check_one = [&](const attachment_entry& one) {
            const auto has_it = [&](const time_range& moments) {
                return moments.first_ms <= one.collected_ms && one.collected_ms <= moments.last_ms;
            };
            if (one.collected_ms && std::ranges::none_of(restorable, has_it))
                return true; // it expires
            auto is_there = [&](const sha256_digest& part) {
                return (*objects_)->contains(object_of_part(part));
            };
            if (std::ranges::count(one.kept_by, copier) == 0 &&
                !(*objects_)->contains(object_of_list(one)) &&
                !std::ranges::all_of(one.parts, is_there)) {
                out.unarchived_attachments.push_back(shown_attachment("", one));
                return true;
            }
            for (std::size_t i = 0; good && i < one.parts.size(); ++i) {
                if (progress) progress("parts of an attachment", i, one.parts.size());
                good = check_part_of(one, one.part("", i));
            }
            out.attachments += good && !one.collected_ms ? 1 : 0;
            return good.has_value();
        };
        // A backup needs no collected file, but earlier moments of the archive do.
        for_each_attachment_entry(state, "", check_one,
                                  copier.empty() ? collected_entries::included
                                                 : collected_entries::left_out);
        return good;
    }

private:
    result<void> check_part_of(const attachment_entry& entry, const part_id& part) {
        if (good_.contains(part)) return {};
        auto data = get_part(store_, part);
        if (data) good_.insert(part);
        if (data) return {};
        bool is_missing = data.error().code == errc::not_found;
        return fail(data.error().code,
                    shown_attachment("", entry) + ": " +
                        (is_missing ? object_of_part(part.hash) + " is missing. "
                                    : data.error().detail + ". Delete that object; ") +
                        (is_missing ? "A" : "a") +
                        " backup at a member that has the file stores it again");
    }

    object_store& store_;
    std::optional<result<std::set<std::string>>> objects_;
    std::set<part_id> good_;
};

struct verification { // the arguments of verify_archive that each restore needs
    time_source& time;
    const progress_function& progress;
    const paging& pages;
};

verified_moment verify_one(archive_reader& from, attachment_check& attachments, std::string name,
                           const moment& when, const verification& how,
                           const std::string& copier = {}) {
    verified_moment out;
    instant begun = how.time.now();
    out.name = std::move(name);
    auto built = rebuild(from, when, out.name == "latest", {}, how.progress, how.pages);
    out.readable_ms = how.time.now().ms_since(begun);
    if (!built) {
        out.problem = built.error();
        return out;
    }
    out.compared = built->compared;
    out.unchecked = built->unchecked;
    out.changes = built->changes;
    out.newest_ms = built->image.header.newest.ms();
    auto ranges = copier.empty() && has_attachment_table(built->image.objects)
                      ? from.ranges().value_or(std::vector<time_range>())
                      : std::vector<time_range>();
    ranges.push_back({0, from.about().made_ms}); // what was collected then has not expired here
    if (auto good = attachments.check(built->image.objects, ranges, copier, out, how.progress);
        !good)
        out.problem = good.error();
    return out;
}

// What an object should be by its name.
result<void> check_object(const std::string& whole_name, bytes content) {
    std::string_view name = name_in_area(whole_name);
    auto checked = [&](const auto& decoded) -> result<void> {
        if (decoded) return {};
        return fail(decoded.error().code, whole_name + ": " + decoded.error().detail);
    };
    if (name == repository_object) return checked(decode_about(content));
    if (name == owner_object) return checked(decode_owner(content));
    if (auto pack = parse_pack_name(name)) return checked(unpack(*pack, std::move(content)));
    if (name.starts_with(marks_prefix)) return checked(decode_mark_batch(content));
    if (name.starts_with(backups_prefix)) return checked(decode_manifest(content));
    if (name.starts_with(area_backups_prefix)) return checked(decode_area_backups(content));
    if (name.starts_with(states_prefix)) return checked(check_part(name, content));
    if (name.starts_with(rule_notes_prefix)) return checked(check_rule_note(name, content));
    if (name.starts_with(contacts_prefix)) return checked(decode_contacts(content));
    if (name.starts_with(timelines_prefix) && !content.empty())
        return checked(decode_timeline_note(content));
    if (!name.starts_with(parcels_prefix)) return checked(check_attachment_object(name, content));
    auto inside = open_parcel(whole_name, content);
    if (!inside) return fail(inside.error());
    for (auto& [inner_name, inner] : *inside) {
        if (auto good = check_object(inner_name, std::move(inner)); !good) return checked(good);
    }
    return {};
}

// The same of a backup; the runs may lead to its moment even without its own state. `has_files`: its
// attachments were copied.
verified_moment verify_backup(archive_reader& from, attachment_check& attachments,
                              const listed_backup& one, bool has_files, const verification& how) {
    verified_moment out = verify_one(from, attachments, one.name, archive_reader::at_backup(one),
                                     how, has_files ? one.what.member : "");
    std::string missing = from.missing_part(one);
    if (missing.empty() || out.problem) return out;
    out.problem =
        error{errc::not_found, missing + " is missing. Its moment can still be restored from older "
                                         "backups and runs; make a new full backup"};
    return out;
}

// Verifies these backups of an area. With `all` also its other backups, and with `latest` its newest moment.
struct area_request {
    std::set<std::string> backups;
    bool all = false;
    bool latest = false;
};
void verify_area(object_store& whole, const std::string& area, area_request request,
                 const verification& how, std::vector<verified_moment>& out) {
    auto add = [&](verified_moment one) {
        one.area = area;
        out.push_back(std::move(one));
    };
    auto store = open_area_objects(whole, area);
    auto archive = archive_reader::open(*store);
    if (!archive) return add({.name = "?", .problem = archive.error()});
    attachment_check attachments(*store);
    const std::set<std::string> finished = request.backups; // files are copied after all areas
    if (request.all) {
        for (const error& why : archive->damaged()) add({.name = "?", .problem = why});
        for (const listed_backup& one : archive->backups()) request.backups.insert(one.name);
    }
    for (const std::string& name : request.backups) {
        auto one = archive->find(name);
        add(one ? verify_backup(*archive, attachments, **one, finished.contains(name), how)
                : verified_moment{.name = name, .problem = one.error()});
    }
    if (!request.latest || (archive->runs().all().empty() && archive->backups().empty())) return;
    auto newest = archive->latest();
    add(newest ? verify_one(*archive, attachments, "latest", *newest, how)
               : verified_moment{.name = "latest", .problem = newest.error()});
}

// `name` is as for verify_archive.
result<void> verify_areas(object_store& whole, const archive_reader& common,
                          const std::string& name, const verification& how,
                          std::vector<verified_moment>& out) {
    std::map<std::string, area_request> wishes;
    if (name.empty() || name == "latest") {
        auto areas = archived_areas(whole);
        if (!areas) return fail(areas.error());
        for (const std::string& area : *areas) wishes[area] = {{}, name.empty(), true};
    }
    for (const listed_backup& one : common.backups()) {
        if (!name.empty() && one.name != name) continue;
        auto parts = read_area_backups(whole, one.name, one.what);
        if (!parts) {
            out.push_back({.name = one.name, .problem = parts.error()});
            continue;
        }
        for (const auto& [area, part] : *parts) {
            if (part.name.empty()) {
                error why{errc::not_found, "the backup was made without it: " + part.left_out};
                out.push_back({.name = one.name, .problem = why, .area = area});
            } else {
                wishes[area].backups.insert(part.name);
            }
        }
    }
    for (auto& [area, request] : wishes) verify_area(whole, area, std::move(request), how, out);
    return {};
}

result<void> add_holes(object_store& store, std::vector<verified_moment>& out) {
    auto holes = find_holes(store);
    if (!holes) return fail(holes.error());
    for (const missing_runs& one : holes->gaps)
        out.push_back({.name = to_string(one), .problem = {}, .kind = verified_kind::gap});
    for (const missing_runs& one : holes->missing)
        out.push_back(
            {.name = to_string(one),
             .problem =
                 error{errc::not_found,
                       "the archive has lost them; 'weft backups repair' has members bring them"},
             .kind = verified_kind::hole});
    return {};
}

// Looks at the objects that no moment is built from.
result<void> add_other_objects(object_store& store, std::string_view prefix,
                               std::vector<verified_moment>& out) {
    auto all = store.list(prefix);
    if (!all) return fail(all.error());
    for (const stored_object& one : *all) {
        auto foreign = is_foreign(store, one.name);
        if (!foreign) return fail(foreign.error());
        if (*foreign)
            out.push_back({.name = one.name, .problem = {}, .kind = verified_kind::foreign});
        if (*foreign || !one.name.starts_with(rule_notes_prefix)) continue;
        auto content = store.get(one.name, 0, one.size_bytes);
        auto good = content ? check_rule_note(one.name, *content) : fail(content.error());
        if (good) continue;
        good.error().detail += ". A restore lacks the conflict rules that it names. Remove it, and "
                               "the member that wrote it notes its rules again";
        out.push_back({.name = one.name, .problem = good.error(), .kind = verified_kind::rules});
    }
    return {};
}

// Adds the parts that the lists of one area's attachments name, and that are gone.
result<void> find_missing_parts(object_store& whole, const std::string& area,
                                std::vector<std::string>& missing) {
    auto store = open_area_objects(whole, area);
    auto objects = attachment_objects(*store);
    if (!objects) return fail(objects.error());
    for (const std::string& name : *objects) {
        if (!name.starts_with(archived_lists_prefix)) continue;
        auto list =
            get_attachment_list(*store, *objects, name.substr(archived_lists_prefix.size()));
        if (!list) return fail(list.error());
        for (const sha256_digest& part : list->value_or(attachment_entry{}).parts) {
            if (!objects->contains(object_of_part(part)))
                missing.push_back(name_in_whole(area, object_of_part(part)) +
                                  ", a part of attachment " + (*list)->sha256);
        }
    }
    return {};
}

// Adds what the backups of one area, or of the common one, need and `there` lacks.
result<void> find_missing(object_store& whole, const std::string& area,
                          const std::set<std::string>& there, std::vector<std::string>& missing) {
    auto store = open_area_objects(whole, area);
    auto backups = list_backups(*store);
    if (!backups) return fail(backups.error());
    auto packs = backups->empty() ? std::vector<stored_object>() : store->list(runs_prefix);
    if (!packs) return fail(packs.error());
    run_index runs;
    for (const stored_object& one : *packs) {
        if (auto name = parse_pack_name(one.name)) runs.add(*name);
    }
    for (const listed_backup& backup : *backups) {
        auto need = [&](const std::string& name) {
            if (!there.contains(name) && !whole.get(name, 0, 1)) // it may be newer than the listing
                missing.push_back(name + ", which backup " + backup.name + " needs");
        };
        for (const std::string& name : objects_of(backup.what)) {
            auto pack = parse_pack_name(name);
            if (!pack || !runs.has(pack->origin, pack->first, pack->end))
                need(name_in_whole(area, name));
        }
        if (!there.contains(area_backups_object(backup.name, backup.what)) || !area.empty())
            continue;
        // A list that cannot be read was reported as damaged.
        for (const auto& [of, part] :
             read_area_backups(whole, backup.name, backup.what).value_or(area_backups{})) {
            if (!part.name.empty())
                need(name_in_whole(of, std::string(backups_prefix) + part.name));
        }
    }
    return {};
}

} // namespace

std::vector<std::string> objects_of(const backup_manifest& manifest) {
    std::vector<std::string> out;
    for (const state_part& part : manifest.parts) out.push_back(name_of(part));
    for (const pack_name& pack : manifest.packs) out.push_back(to_string(pack));
    return out;
}

result<std::vector<verified_moment>> verify_archive(object_store& store, time_source& time,
                                                    const std::string& name,
                                                    const progress_function& progress,
                                                    const paging& pages) try {
    const verification how{time, progress, pages};
    auto whole = with_parcels(store);
    auto archive = archive_reader::open(*whole);
    if (!archive) return fail(archive.error());
    attachment_check attachments(*whole);
    std::vector<verified_moment> out;
    auto with_areas = [&]() -> result<std::vector<verified_moment>> {
        auto verified = verify_areas(*whole, *archive, name, how, out);
        if (verified) verified = add_holes(*whole, out);
        if (verified) verified = add_other_objects(store, "", out);
        if (!verified) return fail(verified.error());
        return std::move(out);
    };
    if (!name.empty() && name != "latest") {
        auto one = archive->find(name);
        if (!one) return fail(one.error());
        out.push_back(verify_backup(*archive, attachments, **one, true, how));
        return with_areas();
    }
    if (name.empty()) {
        for (const error& why : archive->damaged()) out.push_back({.name = "?", .problem = why});
        for (const listed_backup& one : archive->backups())
            out.push_back(verify_backup(*archive, attachments, one, true, how));
    }
    auto newest = archive->latest();
    if (!newest) return fail(newest.error());
    out.push_back(verify_one(*archive, attachments, "latest", *newest, how));
    return with_areas();
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<std::vector<verified_moment>> verify_archive(const std::string& url,
                                                    const verification_options& options,
                                                    const progress_function& progress) {
    auto whole = open_store(url, options.store);
    if (!whole) return fail(whole.error());
    (*whole)->set_wait_callback(options.waits);
    system_time time;
    const scratch_blocks scratch("", options.cache_bytes);
    if (options.area.empty())
        return verify_archive(**whole, time, options.name, progress, scratch.pages());
    auto area = open_archived_area(**whole, options.area);
    if (!area) return fail(area.error());
    auto out = verify_archive(**area, time, options.name, progress, scratch.pages());
    if (!out) return out;
    for (verified_moment& one : *out) one.area = options.area;
    if (auto added = add_other_objects(**whole, rule_notes_prefix, *out); !added)
        return fail(added.error());
    return out;
}

result<checked_objects> check_objects(object_store& store, const progress_function& progress) {
    auto all = store.list("");
    if (!all) return fail(all.error());
    std::uint64_t bytes_all = 0;
    for (const stored_object& one : *all) bytes_all += one.size_bytes;
    checked_objects out;
    std::set<std::string> there;
    for (const stored_object& one : *all) {
        auto foreign = is_foreign(store, one.name);
        if (!foreign) return fail(foreign.error());
        if (*foreign) {
            out.foreign.push_back(one.name);
            continue;
        }
        auto content = store.get(one.name, 0, one.size_bytes);
        if (!content && content.error().code == errc::not_found) continue; // it was just deleted
        if (!content) return fail(content.error());
        there.insert(one.name);
        ++out.objects;
        out.bytes += one.size_bytes;
        if (auto good = check_object(one.name, std::move(*content)); !good)
            out.damaged.push_back(good.error());
        if (progress) progress("bytes", out.bytes, bytes_all);
    }
    auto whole = with_parcels(store, damaged_parcels::skipped); // those were just named
    auto areas = archived_areas(*whole);
    if (!areas) return fail(areas.error());
    areas->emplace(areas->begin());
    for (const std::string& area : *areas) {
        auto found = find_missing(*whole, area, there, out.missing);
        if (found) found = find_missing_parts(store, area, out.missing);
        if (!found) return fail(found.error());
    }
    return out;
}

} // namespace weft
