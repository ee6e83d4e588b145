#include "recovery/archive/timeline.hpp"

#include "recovery/disk/numbered_file.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::string_view dropped_suffix = "-dropped";

} // namespace

result<timeline_notes> read_timeline_notes(object_store& store) {
    auto names = store.list(timelines_prefix);
    if (!names) return fail(names.error());
    timeline_notes out;
    for (const stored_object& one : *names) {
        auto number = parse_hex(std::string_view(one.name).substr(timelines_prefix.size(), 16));
        if (!number) continue;
        if (one.name.ends_with(dropped_suffix)) {
            out.dropped = *number;
            continue;
        }
        out.newest = *number;
        auto content = store.get(one.name, 0, one.size_bytes);
        auto note = content ? decode_timeline_note(*content) : fail(content.error());
        if (!note && note.error().code != errc::log_damaged) return fail(note.error());
        out.damaged.reset();
        if (!note) {
            out.damaged = {errc::log_damaged,
                           one.name + ": " + note.error().detail +
                               ". It said which branch of a fork stays. Put a copy of it back, or "
                               "remove it to give up what only the ended timeline has"};
        }
        if (note) out.all.push_back(std::move(*note));
    }
    return out;
}

result<void> drop_ended_timelines(object_store& store) {
    auto notes = read_timeline_notes(store);
    if (!notes) return fail(notes.error());
    if (notes->all.empty()) return {};
    auto put = store.put(timeline_object(notes->newest) + std::string(dropped_suffix), {});
    return put ? result<void>{} : fail(put.error());
}

result<timeline> timeline::read(object_store& store, timeline_notes notes,
                                std::span<const listed_backup> backups) {
    timeline out;
    out.notes_ = std::move(notes);
    const std::vector<timeline_note>& all = out.notes_.all;
    if (all.empty()) return out;
    for (const archived_fork& noted : all.back().forks) {
        auto runs = run_tree::read(store, noted.stays.origin, noted.common, noted.last);
        if (!runs) return fail(runs.error());
        auto settled = std::ranges::find(all, noted.timeline, &timeline_note::number);
        fork one{noted,
                 (settled == all.end() ? all.back() : *settled).begin,
                 std::move(*runs),
                 {{noted.stays.counter, noted.stays.last}},
                 {}};
        for (run_hash hash : noted.void_runs) {
            if (auto run = one.runs.find(hash)) one.void_runs.push_back(*run);
        }
        // The runs in between may have expired, or never have come.
        for (const listed_backup& later : backups) {
            run_end head = one.head_in(later.what.moment);
            if (one.runs.knows(head) && !one.has_run(head) && !one.is_void(head) &&
                head.counter > noted.stays.counter &&
                later.what.moment.wall_ms > one.begin.wall_ms &&
                later.what.moment.vector().covers(one.begin.vector()))
                one.proofs.push_back(head);
        }
        out.forks_.push_back(std::move(one));
    }
    return out;
}

// ---- one fork

run_end timeline::fork::head_in(const time_mark& mark) const {
    auto head = std::ranges::find(mark.applied, noted.stays.origin, &origin_state::origin);
    return head == mark.applied.end() ? run_end{} : run_end{head->counter, head->last};
}

bool timeline::fork::concerns(const pack_name& pack) const {
    return pack.origin == noted.stays.origin && pack.end - 1 > noted.common &&
           pack.first <= noted.last;
}

bool timeline::fork::is_void(run_end run) const {
    return std::ranges::count(noted.void_runs, run.hash) > 0 ||
           std::ranges::any_of(void_runs, [&](run_end first) { return runs.descends(run, first); });
}

bool timeline::fork::has_run(run_end run) const {
    return run.counter <= noted.common || std::ranges::any_of(proofs, [&](run_end proof) {
               return runs.descends(proof, run) || (runs.descends(run, proof) && !is_void(run));
           });
}

// Where no run proves anything, a mark belongs if it has all that the timeline began with, and came later.
bool timeline::fork::has_mark(const time_mark& mark) const {
    run_end head = head_in(mark);
    if (has_run(head)) return true;
    if (runs.knows(head) || is_void(head) || head.counter <= noted.stays.counter) return false;
    return (head.counter > noted.last || mark.wall_ms > begin.wall_ms) &&
           mark.vector().covers(begin.vector());
}

// ---- all of them

bool timeline::has(const time_mark& mark) const {
    return std::ranges::all_of(forks_, [&](const fork& one) { return one.has_mark(mark); });
}

bool timeline::agree(const time_mark& one, const time_mark& other) const {
    return std::ranges::all_of(forks_, [&](const fork& at) {
        auto [earlier, later] = std::minmax({at.head_in(one), at.head_in(other)});
        return earlier.counter <= at.noted.common || at.runs.descends(later, earlier) ||
               (at.has_mark(one) && at.has_mark(other));
    });
}

bool timeline::counts(const time_mark& mark, std::uint64_t wall_ms) const {
    auto then = std::find_if(notes_.all.rbegin(), notes_.all.rend(), [&](const timeline_note& one) {
        return one.begin.wall_ms <= wall_ms;
    });
    if (then == notes_.all.rend()) return true;
    if (then == notes_.all.rbegin()) return has(mark);
    return agree(mark, then->begin) || (mark.wall_ms > then->begin.wall_ms && has(mark));
}

// Its counters alone do not say that, because a member that is rolled back returns to them.
bool timeline::is_before_forks(const time_mark& mark, std::uint64_t number) const {
    return std::ranges::all_of(forks_, [&](const fork& one) {
        return one.noted.timeline != number ||
               (one.head_in(mark).counter <= one.noted.common &&
                mark.wall_ms + clocks_differ_ms < one.runs.oldest_ms());
    });
}

bool timeline::is_disputed(dot operation) const {
    return std::ranges::any_of(forks_, [&](const fork& one) {
        return one.concerns({operation.replica, operation.counter + 1, operation.counter, {}});
    });
}

bool timeline::lacks(const pack_name& pack) const {
    return std::ranges::any_of(forks_, [&](const fork& one) {
        return one.concerns(pack) && !one.runs.packs().contains(pack);
    });
}

run_index timeline::runs_of(const run_index& stored, std::span<const time_mark> branch,
                            std::optional<replica_id> only) const {
    std::map<pack_name, run_end> upto; // how much of each pack belongs; counter 0: nothing
    for (const auto& [origin, packs] : stored.all()) {
        for (const pack_name& one : packs) {
            if (std::ranges::none_of(forks_, [&](const fork& at) { return at.concerns(one); }))
                upto[one] = {one.end - 1, one.last};
        }
    }
    for (const fork& at : forks_) {
        if (only && *only != at.noted.stays.origin) continue;
        std::optional<run_end> tip; // of an ended branch
        for (const time_mark& mark : branch) {
            if (!at.has_mark(mark)) tip = std::max(tip.value_or(run_end{}), at.head_in(mark));
        }
        for (const auto& [pack, runs] : at.runs.packs()) {
            auto end = std::ranges::find_if_not(runs, [&](run_end run) {
                return tip ? run.counter <= at.noted.common || at.runs.descends(*tip, run)
                           : at.has_run(run);
            });
            run_end last = end == runs.begin() ? run_end{} : *std::prev(end);
            run_end& known = upto.try_emplace(pack, last).first->second;
            known = std::min(known, last);
        }
    }
    run_index out;
    for (const auto& [pack, last] : upto) {
        if (last.counter > 0) out.add_part(pack, last.counter, last.hash);
    }
    return out;
}

bool timeline::keeps(const time_mark& moment) const {
    return std::ranges::any_of(forks_, [&](const fork& at) {
        return at.noted.without_verdict > notes_.dropped && !at.has_mark(moment) &&
               !at.is_void(at.head_in(moment));
    });
}

std::map<pack_name, std::vector<run_end>> timeline::kept_runs() const {
    std::map<pack_name, std::vector<run_end>> out;
    std::set<run_end> seen; // packs overlap
    for (const fork& at : forks_) {
        for (const auto& [pack, runs] : at.runs.packs()) {
            for (run_end run : runs) {
                if (at.noted.without_verdict > notes_.dropped && !at.has_run(run) &&
                    !at.is_void(run) && seen.insert(run).second)
                    out[pack].push_back(run);
            }
        }
    }
    return out;
}

std::vector<archived_fork> timeline::forks_with_dropped_as_void() const {
    std::vector<archived_fork> out;
    for (const fork& at : forks_) {
        archived_fork& one = out.emplace_back(at.noted);
        if (one.without_verdict == 0 || one.without_verdict > notes_.dropped) continue;
        one.without_verdict = 0;
        std::set<run_end> ended;
        for (const auto& [pack, runs] : at.runs.packs()) ended.insert(runs.begin(), runs.end());
        std::vector<run_end> firsts;
        for (run_end run : ended) {
            auto is_first = [&](run_end first) { return at.runs.descends(run, first); };
            if (at.has_run(run) || at.is_void(run) || std::ranges::any_of(firsts, is_first))
                continue;
            firsts.push_back(run);
            one.void_runs.push_back(run.hash);
        }
    }
    return out;
}

} // namespace weft
