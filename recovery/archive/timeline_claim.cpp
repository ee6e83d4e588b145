#include "recovery/archive/timeline_claim.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "recovery/archive/timeline.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

origin_state head_of(const time_mark& mark, replica_id origin) {
    auto head = std::ranges::find(mark.applied, origin, &origin_state::origin);
    return head == mark.applied.end() ? origin_state{origin, 0, {}} : *head;
}

// A mark whose dot the backup covers, though its stamp is later. A wrong clock can cause that, too.
const start_mark* first_too_new(const backup_manifest& backup, replica_id origin,
                                const std::vector<start_mark>& marks) {
    std::uint64_t saved = head_of(backup.moment, origin).counter;
    auto found = std::ranges::find_if(marks, [&](const start_mark& one) {
        return one.counter <= saved && backup.made_ms < one.stamp.ms();
    });
    return found == marks.end() ? nullptr : &*found;
}

// Whether the backup has another operation under the dot of the mark. An object that is lost proves nothing.
result<bool> lacks_mark(archive_reader& archive, const backup_manifest& backup, replica_id origin,
                        const start_mark& mark) {
    auto unless_lost = [](const error& why) {
        bool is_lost = why.code == errc::log_damaged || why.code == errc::not_found;
        return is_lost ? result<bool>(false) : fail(why);
    };
    if (backup.state && backup.state->vector().at(origin) >= mark.counter) {
        auto saved =
            archive.load_state(backup, [](std::string_view key) { return key == starts_key; }, {});
        if (!saved) return unless_lost(saved.error());
        return !has_start_mark(saved->objects, origin, mark.start);
    }
    auto run = archive.run_source()({origin, mark.counter});
    if (!run) return unless_lost(run.error());
    auto decoded = *run ? decode_run((**run).view) : fail(errc::not_found, "");
    if (!decoded) return false;
    return std::ranges::none_of((*decoded)->changes,
                                [&](const change_view& one) { return one.stamp == mark.stamp; });
}

// Whether an earlier backup has more of the member's current id than the member, or another run at its
// head. A machine that was resumed from a snapshot of its memory makes no start mark, so only this shows it.
bool shows_rollback(const backup_manifest& backup, const timeline_claim& claim) {
    origin_state saved = head_of(backup.moment, claim.self);
    origin_state here = head_of(claim.state, claim.self);
    // Another member may have saved what this one wrote after its claim, and dated it by a slow clock.
    std::uint64_t margin_ms = backup.member == claim.member ? 0 : limits::clock_drift_ms_max;
    return here.counter > 0 && saved.counter >= here.counter && saved != here &&
           backup.made_ms + margin_ms < claim.state.wall_ms;
}

// The claim's forks that no note has, one for each replica id.
std::map<replica_id, archived_fork> new_forks(const timeline_claim& claim,
                                              const std::vector<archived_fork>& noted,
                                              std::uint64_t number) {
    std::map<replica_id, archived_fork> out;
    auto add = [&](replica_id origin, std::uint64_t common) -> archived_fork& {
        origin_state head = head_of(claim.state, origin);
        archived_fork& one =
            out.try_emplace(origin, archived_fork{head, head.counter, 0, number}).first->second;
        one.common = std::min(one.common, common);
        return one;
    };
    for (const timeline_claim::void_run& run : claim.verdicts) {
        auto names_it = [&](const archived_fork& one) {
            return std::ranges::count(one.void_runs, run.hash) > 0;
        };
        if (std::ranges::any_of(noted, names_it)) continue;
        archived_fork& one = add(run.origin, run.common);
        if (!names_it(one)) one.void_runs.push_back(run.hash);
    }
    for (const auto& [origin, common] : claim.without_verdict)
        add(origin, common).without_verdict = number;
    return out;
}

// The highest counter of the fork's replica id in the repository; 0 if nothing there can be disputed.
result<std::uint64_t> last_disputed(object_store& store, const archived_fork& fork,
                                    const std::vector<listed_backup>& backups) {
    auto packs = list_packs(store, fork.stays.origin, fork.common);
    if (!packs) return fail(packs.error());
    std::uint64_t out = packs->empty() ? 0 : packs->back().end - 1;
    for (const listed_backup& one : backups) {
        origin_state head = head_of(one.what.moment, fork.stays.origin);
        if (head.counter > fork.common && head != fork.stays) out = std::max(out, head.counter);
    }
    return out == 0 ? 0 : std::max(out, fork.stays.counter);
}

// A fork takes in the earlier ones that it overlaps, so one branch stays for each counter. False if it adds
// nothing to them.
bool add_fork(std::vector<archived_fork>& all, archived_fork fork) {
    auto overlaps = [&](const archived_fork& one) {
        return one.stays.origin == fork.stays.origin && fork.common < one.last;
    };
    if (fork.void_runs.empty() && std::ranges::any_of(all, [&](const archived_fork& one) {
            return one.stays == fork.stays && one.common <= fork.common && fork.last <= one.last;
        }))
        return false;
    for (auto one = std::ranges::find_if(all, overlaps); one != all.end();
         one = std::ranges::find_if(all, overlaps)) {
        fork.common = std::min(fork.common, one->common);
        fork.last = std::max(fork.last, one->last);
        fork.without_verdict = std::max(fork.without_verdict, one->without_verdict);
        fork.void_runs.insert(fork.void_runs.end(), one->void_runs.begin(), one->void_runs.end());
        all.erase(one);
    }
    all.push_back(std::move(fork));
    return true;
}

} // namespace

timeline_claim claim_of(engine_port& area, found_forks without_verdict) {
    timeline_claim out{area.options().name, {}, {}, std::move(without_verdict)};
    replica_identity self = area.identity();
    out.self = self.id;
    self.earlier.ids.push_back(self.id);
    area.with_state([&](locked_state& locked) {
        for (replica_id id : self.earlier.ids) out.own[id] = start_marks_of(locked.objects(), id);
        for (replica_id origin : forked_origins(locked.objects())) {
            for (const origin_state& run : void_runs_of(locked.objects(), origin))
                out.verdicts.push_back({origin, run.counter - 1, run.last});
            for (const void_span& span : void_spans_of(locked.objects(), origin)) {
                if (span.hash != run_hash{})
                    out.verdicts.push_back({origin, span.first - 1, span.hash});
            }
        }
    });
    out.state.wall_ms = area.wall_ms();
    out.state.applied = area.heads();
    return out;
}

result<void> find_forks_in_backups(archive_reader& archive, const timeline_claim& claim,
                                   found_forks& out) {
    for (const auto& [origin, marks] : claim.own) {
        for (auto one = archive.backups().rbegin();
             one != archive.backups().rend() && !out.contains(origin); ++one) {
            const start_mark* doubted = first_too_new(one->what, origin, marks);
            if (doubted == nullptr || archive.is_ended(one->what.moment)) continue;
            auto lacks = lacks_mark(archive, one->what, origin, *doubted);
            if (!lacks) return fail(lacks.error());
            if (*lacks) out[origin] = doubted->counter - 1;
        }
    }
    return {};
}

result<void> follow_member(repository& into, timeline_claim claim,
                           const std::vector<listed_backup>& backups, bool decides) {
    auto is_doubted = [&](const listed_backup& one) {
        return std::ranges::any_of(claim.own, [&](const auto& own) {
            return first_too_new(one.what, own.first, own.second) != nullptr;
        });
    };
    if (decides && std::ranges::any_of(backups, is_doubted)) {
        auto archive = archive_reader::open(into.store());
        if (!archive) return fail(archive.error());
        if (auto found = find_forks_in_backups(*archive, claim, claim.without_verdict); !found)
            return found;
    }
    auto is_ahead = [&](const listed_backup& one) { return shows_rollback(one.what, claim); };
    if (decides && std::ranges::any_of(backups, is_ahead)) {
        if (auto read = into.read_timeline(); !read) return read;
        for (const listed_backup& one : backups) {
            if (is_ahead(one) && into.is_current(one.what.moment))
                claim.without_verdict.try_emplace(claim.self, 0);
        }
    }
    auto begun = begin_timeline(into.store(), claim);
    return begun ? into.read_timeline() : fail(begun.error());
}

result<std::uint64_t> begin_timeline(object_store& store, const timeline_claim& claim) {
    if (claim.verdicts.empty() && claim.without_verdict.empty()) return 0;
    auto notes = read_timeline_notes(store);
    if (!notes) return fail(notes.error());
    timeline_note note{notes->newest + 1, claim.member, claim.state, {}};
    if (!notes->all.empty()) note.forks = notes->all.back().forks;
    auto fresh = new_forks(claim, note.forks, note.number);
    if (fresh.empty()) return 0;
    auto backups = list_backups(store);
    if (!backups) return fail(backups.error());
    if (notes->dropped > 0) {
        auto before = timeline::read(store, *notes, *backups);
        if (!before) return fail(before.error());
        note.forks = before->forks_with_dropped_as_void();
    }
    bool is_news = false;
    for (auto& [origin, fork] : fresh) {
        auto last = last_disputed(store, fork, *backups);
        if (!last) return last;
        fork.last = *last;
        if (*last > 0 && add_fork(note.forks, std::move(fork))) is_news = true;
    }
    if (!is_news) return 0;
    auto put = store.put(timeline_object(note.number), encode(note));
    if (!put) return fail(put.error());
    return *put ? note.number : 0; // else another member was first
}

bool has_healed_since(engine_port& area, const version_vector& saved) {
    return area.with_state([&](locked_state& locked) {
        const object* notes = locked.objects().find({&forks_key, 1}, {type_kind::map});
        bool out = false;
        if (notes != nullptr)
            notes->for_each_dot([&](dot one) { out = out || !saved.covers(one); });
        return out;
    });
}

} // namespace weft
