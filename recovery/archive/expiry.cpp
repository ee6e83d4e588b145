#include "recovery/archive/expiry.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/age.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/attachment_expiry.hpp"
#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/foreign_objects.hpp"
#include "recovery/archive/merge.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/timeline.hpp"
#include "recovery/disk/numbered_file.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

// "expired/<time of marking>/<name of the object>"
std::string mark_of(const std::string& name, std::uint64_t at_ms) {
    return std::string(expired_prefix) + to_hex(at_ms) + '/' + name;
}

struct expiry_mark {
    std::string mark;
    std::uint64_t at_ms = 0;
};
// With the name of the object that it marks.
std::optional<std::pair<std::string, expiry_mark>> read_mark(const std::string& mark) {
    const std::string_view rest = std::string_view(mark).substr(expired_prefix.size());
    const auto at = parse_hex(rest.substr(0, 16));
    if (!at || rest.size() <= 17) return std::nullopt;
    return std::pair(std::string(rest.substr(17)), expiry_mark{mark, *at});
}

result<std::map<std::string, expiry_mark>> marks_in(object_store& store) {
    auto all = store.list(expired_prefix);
    if (!all) return fail(all.error());
    std::map<std::string, expiry_mark> out;
    for (const stored_object& one : *all) {
        if (auto marked = read_mark(one.name)) out.insert(std::move(*marked));
    }
    return out;
}

// What the backups that stay need, and the moments between them.
struct needed {
    std::set<std::string> names; // of the parts of states
    // The op counters [first, end) that each backup names. Their packs may have been merged since.
    std::multimap<replica_id, std::pair<std::uint64_t, std::uint64_t>> runs;
    version_vector runs_from; // runs after this vector stay
    bool all_runs = true;     // all runs stay, whatever `runs_from` is
    std::uint64_t marks_from = 0;
    std::set<std::string> unneeded_attachments; // all other objects of attachments stay

    [[nodiscard]] bool covers(const std::string& name) const {
        if (names.contains(name)) return true;
        if (auto pack = parse_pack_name(name)) {
            auto [first, end] = runs.equal_range(pack->origin);
            return all_runs || pack->end - 1 > runs_from.at(pack->origin) ||
                   std::any_of(first, end, [&](const auto& named) {
                       return named.second.first < pack->end && pack->first < named.second.second;
                   });
        }
        if (auto marks = parse_mark_batch_name(name)) return marks->last_ms >= marks_from;
        return !name.starts_with(states_prefix) && !unneeded_attachments.contains(name);
    }

    // Once all else is known.
    result<void> find_attachments(archive_reader& archive, const std::vector<listed_backup>& all,
                                  expiry_report& out) {
        auto found = unneeded_attachment_objects(
            archive, all, [this](const std::string& pack) { return covers(pack); });
        if (!found) return fail(found.error());
        unneeded_attachments = std::move(found->names);
        if (out.doubt.empty() && !found->doubt.empty())
            out.doubt = archive.store().place() + ": all attachments stay: " + found->doubt;
        return {};
    }
};

// The time by which things in a repository are old.
struct judged_time {
    std::uint64_t now_ms = 0;
    bool sure = true;
    std::string doubt; // of this machine's clock, for people
};

judged_time judge_time(const object_store& store, const std::vector<std::uint64_t>& times,
                       std::uint64_t clock_ms) {
    judged_time out;
    std::string says = "this machine's clock says " + time_text(clock_ms);
    if (auto there = store.clock_ms()) {
        out.now_ms = *there;
        if (std::max(*there, clock_ms) - std::min(*there, clock_ms) > expiry_wait_ms)
            out.doubt = says + ", and that of " + store.place() + " " + time_text(*there) +
                        "; the archive's clock is used";
        return out;
    }
    out.now_ms = believed_now(times, clock_ms);
    if (out.now_ms == clock_ms) return out;
    out.sure = false;
    out.doubt = says + ", and the newest that " + store.place() + " holds is of " +
                time_text(out.now_ms) +
                ": what is old was counted up to then. Set the clock; if it is right, make a new "
                "backup first";
    ++out.now_ms; // behind the newest
    return out;
}

// A file may be attached again while a sweep goes on.
bool was_unmarked(object_store& store, const std::string& name, const expiry_mark& marked) {
    if (!name.starts_with(attachment_objects_prefix)) return false;
    const auto there = store.get(marked.mark, 0, 1);
    return !there && there.error().code == errc::not_found;
}

// Marks the objects that nothing needs. Deletes those that were marked long ago. A mark whose time cannot be
// right was made by a wrong clock: it is made anew.
result<void> sweep(object_store& store, const needed& stays, const repository_about& about,
                   std::uint64_t now_ms, bool dry_run, expiry_report& out) {
    auto marks = marks_in(store);
    if (!marks) return fail(marks.error());
    std::vector<stored_object> all;
    for (std::string_view prefix : {attachment_objects_prefix, marks_prefix, runs_prefix,
                                    states_prefix}) { // so they are sorted
        auto some = store.list(prefix);
        if (!some) return fail(some.error());
        std::ranges::move(*some, std::back_inserter(all));
    }
    for (const auto& [name, marked] : *marks) { // its object was merged with others
        if (dry_run || std::ranges::binary_search(all, name, {}, &stored_object::name)) continue;
        if (auto removed = store.remove(marked.mark); !removed) return removed;
    }
    for (const stored_object& one : all) {
        if (one.in_parcel) continue; // it expires once it is unpacked
        auto marked = marks->find(one.name);
        bool is_marked = marked != marks->end();
        std::uint64_t at_ms = is_marked ? marked->second.at_ms : 0;
        bool is_dated = at_ms >= about.made_ms && at_ms <= now_ms + expiry_wait_ms;
        if (stays.unneeded_attachments.contains(one.name) &&
            one.name.starts_with(archived_lists_prefix))
            out.attachments.push_back(
                one.name.substr(archived_lists_prefix.size(), 2 * sizeof(sha256_digest)));
        if (stays.covers(one.name)) {
            if (!is_marked || dry_run) continue;
            if (auto removed = store.remove(marked->second.mark); !removed) return removed;
        } else if (is_marked && is_dated && at_ms + expiry_wait_ms <= now_ms) {
            if (was_unmarked(store, one.name, marked->second)) continue;
            ++out.deleted;
            out.deleted_bytes += one.size_bytes;
            if (dry_run) continue;
            if (auto removed = store.remove(one.name); !removed) return removed;
            if (auto removed = store.remove(marked->second.mark); !removed) return removed;
        } else {
            ++out.marked;
            out.marked_bytes += one.size_bytes;
            if ((is_marked && is_dated) || dry_run) continue;
            if (auto put = store.put(mark_of(one.name, now_ms), {}); !put) return fail(put.error());
            if (!is_marked) continue;
            if (auto removed = store.remove(marked->second.mark); !removed) return removed;
        }
    }
    return {};
}

needed needed_by(const std::vector<listed_backup>& all) {
    needed out;
    for (const listed_backup& one : all) {
        for (const state_part& part : one.what.parts) out.names.insert(name_of(part));
        std::map<replica_id, std::pair<std::uint64_t, std::uint64_t>> named;
        for (const pack_name& pack : one.what.packs) // those of an origin are in order
            named.try_emplace(pack.origin, pack.first, 0).first->second.second = pack.end;
        out.runs.insert(named.begin(), named.end());
    }
    return out;
}

result<void> check_synced(const object_store& store, const archive_reader& archive,
                          const std::vector<listed_backup>& all) {
    for (const listed_backup& one : all) {
        std::vector<std::string> missing;
        (void)archive.objects_for(one.what, &missing);
        if (missing.empty()) continue;
        return fail(errc::not_found,
                    store.place() + ": backup '" + one.name + "' needs " + missing.front() +
                        ", which is missing; nothing was deleted. 'weft backups repair' may "
                        "bring it back, or delete that backup first");
    }
    return {};
}

// Whether the backup has changes that the newer states lack, as after a member started empty or was put
// back. The backup may then be the only copy of them.
bool has_lost_changes(const listed_backup& older, const version_vector& newer) {
    return older.what.state && !newer.covers(older.what.state->vector());
}

// Takes the backups that are to go out of `all`. Those in `kept` stay.
std::vector<listed_backup> take_expired(std::vector<listed_backup>& all, const timeline& current,
                                        std::uint64_t keep_from_ms, std::uint64_t keep_full,
                                        std::set<std::string> kept) {
    std::uint64_t full = 0;
    bool before_window = false; // the state on which the oldest moments build was found
    version_vector in_kept;     // in the states that stay
    for (auto one = all.rbegin(); one != all.rend(); ++one) { // the newest first
        bool is_current = current.has(one->what.moment);
        if (is_current ? has_lost_changes(*one, in_kept) : current.keeps(one->what.moment))
            kept.insert(one->name);
        bool is_full = one->what.kind == backup_kind::full && is_current;
        bool is_recent = one->what.moment.wall_ms >= keep_from_ms;
        bool is_base = is_full && !is_recent && !before_window;
        before_window = before_window || is_base;
        if (is_full) ++full;
        if (is_recent || is_base || (is_full && full <= keep_full) || kept.contains(one->name)) {
            kept.insert(one->name);
            if (one->what.state && is_current) in_kept.join(one->what.state->vector());
            if (!one->what.base.empty())
                kept.insert(one->what.base); // it is older, and comes later here
        }
    }
    auto goes = std::stable_partition(
        all.begin(), all.end(), [&](const listed_backup& b) { return kept.contains(b.name); });
    std::vector<listed_backup> gone(std::make_move_iterator(goes),
                                    std::make_move_iterator(all.end()));
    all.erase(goes, all.end());
    return gone;
}

} // namespace

result<std::set<std::string>> marked_objects(object_store& store) {
    auto marks = marks_in(store);
    if (!marks) return fail(marks.error());
    std::set<std::string> out;
    for (const auto& [name, unused] : *marks) out.insert(name);
    return out;
}

result<void> unmark_objects(object_store& store, const std::set<std::string>& names) {
    const auto all = store.list(expired_prefix);
    if (!all) return fail(all.error());
    for (const stored_object& one : *all) { // several callers may have marked one object
        const auto marked = read_mark(one.name);
        if (!marked || !names.contains(marked->first)) continue;
        if (auto removed = store.remove(one.name); !removed) return removed;
    }
    return {};
}

namespace {

// Deletes a backup in the repository of one area, or of the common one.
result<expiry_report> delete_one(object_store& store, const std::string& name,
                                 std::uint64_t now_ms) {
    auto archive = archive_reader::open(store);
    if (!archive) return fail(archive.error());
    std::vector<listed_backup> all = archive->backups();
    auto which =
        std::find_if(all.begin(), all.end(), [&](const auto& b) { return b.name == name; });
    std::string manifest = std::string(backups_prefix) + name;
    bool readable = which != all.end();
    if (!readable) { // one in deep storage is there all the same
        auto there = store.get(manifest, 0, 1);
        if ((!there && there.error().code == errc::not_found) ||
            is_foreign(store, manifest).value_or(false))
            return fail(errc::not_found, store.place() + ": there is no backup '" + name + "'");
    }
    std::string others;
    for (const listed_backup& one : all) {
        if (one.what.base == name) others += (others.empty() ? "" : ", ") + one.name;
    }
    if (!others.empty()) {
        return fail(errc::invalid_argument, "backup '" + name + "' stays: others build on it, " +
                                                others + "; delete those first");
    }
    expiry_report out;
    out.backups = {name};
    judged_time now = judge_time(store, archive->times(), now_ms);
    if (auto removed = store.remove(manifest); !removed) return fail(removed.error());
    if (readable) all.erase(which);
    if (archive->damaged().size() > (readable ? 0U : 1U))
        return out;            // what others need is not known
    if (!now.sure) return out; // a later call marks what it held
    needed stays = needed_by(all);
    (void)stays.find_attachments(*archive, all, out); // after an error all of them stay
    if (auto swept = sweep(store, stays, archive->about(), now.now_ms, false, out); !swept)
        return fail(swept.error());
    return out;
}

// Whether all moments since `keep_from_ms` build on that state. A state that is newer than one of them was
// dated by a wrong clock.
result<bool> begins_window(const listed_backup& state, archive_reader& archive,
                           const std::vector<listed_backup>& all, std::uint64_t keep_from_ms) {
    if (!state.what.state || state.what.moment.wall_ms > keep_from_ms ||
        archive.is_ended(state.what.moment))
        return false;
    version_vector has = state.what.state->vector();
    for (const listed_backup& one : all) {
        if (one.what.moment.wall_ms > keep_from_ms && !one.what.moment.vector().covers(has))
            return false;
    }
    auto then = archive.marked(keep_from_ms);
    if (!then) return fail(then.error());
    return then->empty() || then->covers(has);
}

// An ended branch may be longer than the one that stays. Its runs go once the window has passed its end.
void pass_ended_runs(const archive_reader& archive, std::uint64_t keep_from_ms,
                     version_vector& runs_from) {
    if (archive.timelines().empty() || archive.timelines().back().begin.wall_ms > keep_from_ms)
        return;
    for (const archived_fork& one : archive.timelines().back().forks) {
        auto valid = archive.runs().all().find(one.stays.origin);
        if (valid == archive.runs().all().end() ||
            valid->second.back().end - 1 <= runs_from.at(one.stays.origin))
            runs_from.advance(one.stays.origin, one.last);
    }
}

// The archive's first marks may stay while its first runs go. Once the backup that stands for these runs is
// deleted, too, only this note tells their expiry from a loss.
result<void> note_expired_runs(object_store& store, const repository_about& about,
                               const needed& stays) {
    auto batches = store.list(marks_prefix);
    if (!batches) return fail(batches.error());
    auto is_first = [&](const stored_object& one) {
        auto name = parse_mark_batch_name(one.name);
        return name && is_among_first_marks(name->first_ms, about.made_ms);
    };
    if (std::ranges::none_of(*batches, is_first)) return {};
    std::vector<missing_runs> expired;
    for (const auto& e : stays.runs_from.entries())
        expired.push_back({e.replica, 1, e.counter + 1});
    return note_gaps(store, expired);
}

// The full backups that `keep_full` keeps. One that lacks an area, or that a wrong clock dated, stays beside
// them.
struct newest_full {
    std::uint64_t count = 0;
    std::uint64_t behind_ms = 0; // just behind the oldest of them; 0 if there are too few
};
result<newest_full> find_newest_full(object_store& whole, const archive_reader& archive,
                                     std::uint64_t wanted, std::uint64_t now_ms) {
    constexpr std::uint64_t skew_ms_max = 300'000;
    newest_full out;
    for (auto one = archive.backups().rbegin(); one != archive.backups().rend() && wanted > 0;
         ++one) {
        if (one->what.kind != backup_kind::full || archive.is_ended(one->what.moment)) continue;
        ++out.count;
        auto parts = read_area_backups(whole, one->name, one->what);
        if (!parts && is_transient(parts.error())) return fail(parts.error());
        const bool is_whole = parts && std::ranges::none_of(*parts, [](const auto& e) {
                                  return e.second.name.empty();
                              });
        if (is_whole && one->what.moment.wall_ms <= now_ms + skew_ms_max && --wanted == 0)
            out.behind_ms = std::min(one->what.moment.wall_ms + 1, now_ms);
    }
    return out;
}

struct expiry_rule {
    judged_time now;
    std::uint64_t keep_from_ms = 0;
    std::uint64_t keep_full = 0;
    bool dry_run = false;
};

// Expires the repository of one area, or of the common one. Gives the backups that stay.
result<std::vector<listed_backup>> expire_one(object_store& store, archive_reader& archive,
                                              const expiry_rule& rule, std::set<std::string> kept,
                                              expiry_report& out) {
    if (const auto& why = archive.current_timeline().notes().damaged)
        return fail(why->code, store.place() + ": nothing was deleted: " + why->detail);
    if (!archive.damaged().empty()) {
        return fail(errc::log_damaged,
                    store.place() + ": " + archive.damaged().front().detail +
                        "; nothing was deleted, for it is not known what it needs. 'weft "
                        "backups delete' removes it");
    }
    std::vector<listed_backup> all = archive.backups();
    std::vector<listed_backup> gone = take_expired(
        all, archive.current_timeline(), rule.keep_from_ms, rule.keep_full, std::move(kept));
    if (auto whole = check_synced(store, archive, all); !whole) return fail(whole.error());
    needed stays = needed_by(all);
    for (const auto& [pack, runs] : archive.current_timeline().kept_runs())
        stays.runs.insert({pack.origin, {pack.first, pack.end}});
    for (auto one = all.rbegin(); one != all.rend() && stays.all_runs; ++one) { // the newest first
        auto begins = begins_window(*one, archive, all, rule.keep_from_ms);
        if (!begins) return fail(begins.error());
        if (!*begins) continue;
        stays.all_runs = false;
        stays.runs_from = one->what.state->vector();
        stays.marks_from = one->what.moment.wall_ms;
    }
    pass_ended_runs(archive, rule.keep_from_ms, stays.runs_from);
    if (const auto found = stays.find_attachments(archive, all, out); !found) {
        return fail(found.error().code,
                    store.place() + ": nothing was deleted, for it is not " +
                        "known which attachments are needed: " + found.error().detail);
    }
    out.keeps_from_ms = std::max(out.keeps_from_ms, stays.marks_from);
    std::reverse(gone.begin(), gone.end()); // each before the one that it builds on
    for (const listed_backup& one : gone) {
        out.backups.push_back(one.name);
        if (rule.dry_run) continue;
        if (auto removed = store.remove(std::string(backups_prefix) + one.name); !removed)
            return fail(removed.error());
    }
    if (!rule.now.sure) return all;
    if (!stays.all_runs && !rule.dry_run) {
        if (auto noted = note_expired_runs(store, archive.about(), stays); !noted)
            return fail(noted.error());
    }
    if (auto swept = sweep(store, stays, archive.about(), rule.now.now_ms, rule.dry_run, out);
        !swept)
        return fail(swept.error());
    return all;
}

// ---- areas

// For each area: its backups that backups of everything need, each with the name of one of those.
using needed_of_areas = std::map<std::string, std::map<std::string, std::string>>;

result<needed_of_areas> area_backups_needed_by(object_store& whole,
                                               const std::vector<listed_backup>& all) {
    needed_of_areas out;
    for (const listed_backup& one : all) {
        auto parts = read_area_backups(whole, one.name, one.what);
        if (!parts) return fail(parts.error());
        for (const auto& [area, part] : *parts) out[area].emplace(part.name, one.name);
    }
    return out;
}

void add_area(const expiry_report& area, expiry_report& sum) {
    sum.area_backups += area.backups.size();
    sum.marked += area.marked;
    sum.marked_bytes += area.marked_bytes;
    sum.deleted += area.deleted;
    sum.deleted_bytes += area.deleted_bytes;
    sum.attachments.append_range(area.attachments);
    if (sum.doubt.empty()) sum.doubt = area.doubt;
}

// A list is written just before its manifest, so a young one stays without it.
result<void> remove_unused_lists(object_store& whole, const std::vector<listed_backup>& staying,
                                 std::uint64_t now_ms) {
    std::set<std::string> used;
    for (const listed_backup& one : staying) used.insert(area_backups_object(one.name, one.what));
    auto lists = whole.list(area_backups_prefix);
    if (!lists) return fail(lists.error());
    for (const stored_object& one : *lists) {
        auto made_ms = area_backups_made_ms(one.name);
        if (used.contains(one.name) || !made_ms || *made_ms + expiry_wait_ms > now_ms) continue;
        if (auto removed = whole.remove(one.name); !removed) return removed;
    }
    return {};
}

// An idle area has no recent times, so the common area says what is old. A running backup of everything has
// not listed its areas' backups yet: those made since the newest backup that is complete stay for a day.
result<void> expire_areas(object_store& whole, const std::vector<listed_backup>& staying,
                          const expiry_rule& rule, expiry_report& out) {
    constexpr std::uint64_t backup_ms_max = 24 * expiry_wait_ms;
    auto areas = archived_areas(whole);
    if (!areas || areas->empty()) return areas ? result<void>{} : fail(areas.error());
    auto needed_ones = area_backups_needed_by(whole, staying);
    if (!needed_ones) return fail(needed_ones.error());
    std::uint64_t running_since_ms = rule.now.now_ms - std::min(rule.now.now_ms, backup_ms_max);
    for (const listed_backup& one : staying)
        running_since_ms = std::max(running_since_ms, one.what.moment.wall_ms);
    result<void> outcome;
    for (const std::string& area : *areas) {
        auto store = open_area_objects(whole, area);
        auto archive = archive_reader::open(*store);
        if (!archive) {
            if (outcome) outcome = fail(in_area(area, archive.error()));
            continue;
        }
        std::set<std::string> kept;
        for (const auto& [name, by] : (*needed_ones)[area]) kept.insert(name);
        for (const listed_backup& one : archive->backups()) {
            if (one.what.made_ms > running_since_ms) kept.insert(one.name);
        }
        expiry_report here;
        auto done = expire_one(*store, *archive, rule, std::move(kept), here);
        if (!done && outcome) outcome = fail(in_area(area, done.error()));
        add_area(here, out);
        out.keeps_from_ms = std::max(out.keeps_from_ms, here.keeps_from_ms);
    }
    if (!outcome || rule.dry_run || !rule.now.sure) return outcome;
    return remove_unused_lists(whole, staying, rule.now.now_ms);
}

result<expiry_report> delete_in_area(object_store& whole, const std::vector<listed_backup>& all,
                                     const std::string& area, const std::string& name,
                                     std::uint64_t now_ms) {
    auto needed_ones = area_backups_needed_by(whole, all);
    if (!needed_ones) return fail(needed_ones.error());
    const auto& here = (*needed_ones)[area];
    if (auto by = here.find(name); by != here.end()) {
        return fail(errc::invalid_argument, "backup '" + name + "' of area '" + area +
                                                "' stays: it is a part of backup '" + by->second +
                                                "'; delete that one");
    }
    return delete_one(*open_area_objects(whole, area), name, now_ms);
}

// Deletes the areas' parts of a backup that is gone. One stays if another backup needs it.
result<void> delete_parts(object_store& whole, const area_backups& parts,
                          const std::vector<listed_backup>& others, std::uint64_t now_ms,
                          expiry_report& out) {
    auto needed_ones = area_backups_needed_by(whole, others);
    if (!needed_ones) return fail(needed_ones.error());
    for (const auto& [area, part] : parts) {
        auto store = open_area_objects(whole, area);
        auto all = list_backups(*store);
        if (!all) return fail(in_area(area, all.error()));
        // A part that only leads to the end of the backup builds on the rest of it.
        for (std::string name = part.name; !name.empty() && !(*needed_ones)[area].contains(name);) {
            auto gone = delete_one(*store, name, now_ms);
            if (gone) {
                add_area(*gone, out);
            } else if (gone.error().code != errc::invalid_argument &&
                       gone.error().code != errc::not_found) {
                return fail(in_area(area, gone.error()));
            }
            auto which = std::ranges::find(*all, name, &listed_backup::name);
            bool is_closing = which != all->end() && name.find(closing_part_word) != name.npos;
            name = is_closing ? which->what.base : "";
        }
    }
    return {};
}

} // namespace

result<expiry_report> delete_backup(object_store& from, const std::string& name,
                                    std::uint64_t now_ms, const std::string& area) {
    const auto whole = with_parcels(from);
    object_store& store = *whole;
    if (auto about = read_about(store); !about) return fail(about.error());
    auto all = list_backups(store);
    if (!all) return fail(all.error());
    if (!area.empty()) return delete_in_area(store, *all, area, name, now_ms);
    auto out = delete_one(store, name, now_ms);
    auto which =
        std::find_if(all->begin(), all->end(), [&](const auto& b) { return b.name == name; });
    if (!out || which == all->end()) return out;
    listed_backup gone = std::move(*which);
    all->erase(which);
    // Where the list is damaged, expiry finds the areas' backups later.
    auto parts = read_area_backups(store, name, gone.what);
    if (!parts || parts->empty()) return out;
    if (auto deleted = delete_parts(store, *parts, *all, now_ms, *out); !deleted)
        return fail(deleted.error());
    if (auto removed = store.remove(area_backups_object(name, gone.what)); !removed)
        return fail(removed.error());
    return out;
}

result<expiry_report> expire(object_store& store, std::optional<std::uint64_t> keep_ms,
                             std::uint64_t keep_full, std::uint64_t now_ms, bool dry_run) {
    auto whole = with_parcels(store);
    auto archive = archive_reader::open(*whole);
    if (!archive) return fail(archive.error());
    judged_time now = judge_time(store, archive->times(), now_ms);
    auto full = find_newest_full(*whole, *archive, keep_full, now.now_ms);
    if (!full) return fail(full.error());
    const std::uint64_t keep_from_ms =
        keep_ms ? kept_since(archive->times(), now.now_ms, *keep_ms) : full->behind_ms;
    if (auto done = dry_run ? result<void>() : unpack_parcels(*whole, keep_from_ms); !done)
        return fail(done.error());
    expiry_rule rule{now, keep_from_ms, std::max(keep_full, full->count), dry_run};
    expiry_report out;
    out.doubt = now.doubt;
    auto staying = expire_one(*whole, *archive, rule, {}, out);
    if (!staying) return fail(staying.error());
    if (auto done = expire_areas(*whole, *staying, rule, out); !done) return fail(done.error());
    return out;
}

} // namespace weft
