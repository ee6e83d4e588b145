// How an archive_reader keeps the branches of a fork apart.
#include "base/reserved_key.hpp"
#include "clock/time_text.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "recovery/archive/timeline.hpp"
#include "replica/state/start_marks.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view archived_fork_remedy =
    ". A restore reads only one. Let the members settle the fork ('weft status' says how), or "
    "restore a backup by its name, or a time before the fork";

// Whether the archived runs behind `head` lead to the backup's head, by their hashes.
result<bool> leads_to(archive_reader& archive, origin_state head, const image_origin& saved) {
    auto run_at = archive.run_source();
    while (head.counter < saved.counter) {
        auto run = run_at({head.origin, head.counter + 1});
        if (!run && run.error().code != errc::log_damaged) return fail(run.error());
        if (!run || !*run) return false;
        const run_header header = *read_run_header((**run).view);
        if (header.previous != head.last) return false;
        head = {head.origin, header.end - 1, hash_of((**run).view)};
    }
    return head.last == saved.last;
}

// Whether the backup has the start mark of the process that wrote `last`, though that mark is stamped later
// than the backup. Then the clock of that process was ahead.
result<bool> has_start_of(archive_reader& archive, dot last, const backup_manifest& backup) {
    auto run_at = archive.run_source();
    while (last.counter > 0) {
        auto run = run_at(last);
        auto decoded = run && *run ? decode_run((**run).view) : fail(errc::not_found, "");
        if (!decoded || (*decoded)->changes.front().stamp.ms() <= backup.made_ms) return false;
        const change_view& first = (*decoded)->changes.front();
        for (const operation& op : first.operations) {
            if (op.path.front() != starts_key || op.what != action::write) continue;
            auto saved = archive.load_state(
                backup, [](std::string_view key) { return key == starts_key; }, {});
            if (!saved) return fail(saved.error());
            return has_start_mark(saved->objects, last.replica, op.argument.as_int().value_or(0));
        }
        last.counter = first.first - 1;
    }
    return false;
}

// `marks` has the newest one of each member. Nothing if all of them are on the current timeline.
std::optional<fork_span::kind> kind_of(const timeline& line,
                                       const std::vector<const time_mark*>& marks) {
    std::optional<fork_span::kind> out;
    for (const time_mark* one : marks) {
        if (line.has(*one)) continue;
        for (const time_mark* other : marks) {
            if (!line.agree(*one, *other)) return fork_span::kind::mixed;
        }
        out = fork_span::kind::ended;
    }
    return out;
}

std::vector<time_range> without(const std::vector<time_range>& all, time_range gone) {
    std::vector<time_range> out;
    for (const time_range& one : all) {
        if (one.first_ms < gone.first_ms)
            out.push_back({one.first_ms, std::min(one.last_ms, gone.first_ms - 1)});
        if (one.last_ms > gone.last_ms)
            out.push_back({std::max(one.first_ms, gone.last_ms + 1), one.last_ms});
    }
    return out;
}

// `more` overlaps none of them.
std::vector<time_range> with(std::vector<time_range> all, time_range more) {
    std::erase_if(all, [&](const time_range& one) {
        bool touches = one.last_ms + 1 == more.first_ms || more.last_ms + 1 == one.first_ms;
        if (touches)
            more = {std::min(one.first_ms, more.first_ms), std::max(one.last_ms, more.last_ms)};
        return touches;
    });
    all.insert(std::ranges::upper_bound(all, more.first_ms, {}, &time_range::first_ms), more);
    return all;
}

} // namespace

result<void> archive_reader::follow_timeline() {
    auto notes = read_timeline_notes(*store_);
    auto line = notes ? timeline::read(*store_, std::move(*notes), backups_) : fail(notes.error());
    if (!line) return fail(line.error());
    timeline_ = std::make_shared<const timeline>(std::move(*line));
    if (const auto& why = timeline_->notes().damaged) damaged_.push_back(*why);
    if (timeline_->is_first()) return {};
    stored_ = std::make_shared<const run_index>(std::move(runs_));
    runs_ = timeline_->runs_of(*stored_);
    auto proved = proved_runs();
    return proved ? cut_unproved_runs(*proved) : fail(proved.error());
}

// The newest marks do not say it all, because a member that has lost its disk marks less than before.
result<version_vector> archive_reader::proved_runs() {
    version_vector out = timelines().back().begin.vector();
    std::uint64_t since_ms = 0;
    for (const listed_backup& one : backups_) {
        if (is_ended(one.what.moment)) continue;
        out.join(one.what.moment.vector());
        since_ms = one.what.moment.wall_ms;
    }
    version_vector reached = runs_.reach(out);
    for (const auto& [member, batches] : marks_) {
        for (auto at = batches.rbegin(); at != batches.rend() && !out.covers(reached); ++at) {
            batch_place passing = *at; // so that it does not stay in memory
            auto batch = read(passing);
            if (!batch) return fail(batch.error());
            for (const time_mark& mark : (*batch)->marks) {
                if (!is_ended(mark)) out.join(mark.vector());
            }
            if (at->name.first_ms < since_ms) break;
        }
    }
    return out;
}

// A change names its causes by counters. So a run that builds on a disputed dot belongs to the timeline only
// if a mark of the timeline covers it.
result<void> archive_reader::cut_unproved_runs(const version_vector& proved) {
    auto is_doubtful = [&](const auto& cause) {
        auto cut = cut_at_.find(cause.replica);
        return timeline_->is_disputed({cause.replica, cause.counter}) ||
               (cut != cut_at_.end() && cause.counter > cut->second);
    };
    for (bool again = true; std::exchange(again, false);) {
        version_vector reached = runs_.reach(proved);
        for (const auto& e : reached.above(proved)) {
            auto run_at = run_source();
            for (std::uint64_t at = proved.at(e.replica) + 1; at <= e.counter;) {
                auto run = run_at({e.replica, at});
                if (!run && run.error().code != errc::log_damaged) return fail(run.error());
                if (!run || !*run) break; // a restore names the damage
                auto decoded = decode_run((**run).view);
                if (!decoded) break;
                const run_header& header = (*decoded)->header;
                at = header.end;
                if (std::ranges::none_of((*decoded)->changes, [&](const change_view& change) {
                        return std::ranges::any_of(change.dependencies, is_doubtful);
                    }))
                    continue;
                runs_.cut(e.replica, header.first - 1, header.previous);
                cut_at_[e.replica] = header.first - 1;
                again = true;
                break;
            }
        }
    }
    return {};
}

const std::vector<timeline_note>& archive_reader::timelines() const {
    return timeline_->notes().all;
}

bool archive_reader::is_ended(const time_mark& mark) const {
    if (branch_.empty()) return !timeline_->has(mark);
    return std::ranges::any_of(branch_,
                               [&](const time_mark& one) { return !timeline_->agree(one, mark); });
}

std::optional<archive_reader> archive_reader::for_ended_branch(const moment& when) const {
    if (!branch_.empty() ||
        std::ranges::none_of(when.marks, [&](const time_mark& one) { return is_ended(one); }))
        return std::nullopt;
    archive_reader out = *this;
    out.branch_ = when.marks;
    out.runs_ = timeline_->runs_of(stored_runs(), when.marks);
    return out;
}

// ---- the times of a fork

result<std::vector<fork_span>> archive_reader::fork_spans() {
    struct step {
        std::uint64_t wall_ms = 0;
        const std::string* member = nullptr; // null where a timeline begins
        const time_mark* mark = nullptr;
    };
    std::vector<step> steps;
    for (const timeline_note& note : timelines()) {
        steps.push_back({note.begin.wall_ms});
        for (auto& [member, batches] : marks_) {
            bool goes_back = true;
            for (auto at = batches.rbegin(); at != batches.rend() && goes_back; ++at) {
                if (at->name.first_ms > note.begin.wall_ms) continue;
                auto batch = read(*at);
                if (!batch) return fail(batch.error());
                for (const time_mark& mark : (*batch)->marks) {
                    if (!mark.clock_doubted) steps.push_back({mark.wall_ms, &member, &mark});
                    goes_back = goes_back && !timeline_->is_before_forks(mark, note.number);
                }
            }
        }
    }
    std::ranges::stable_sort(steps, {}, &step::wall_ms);
    std::vector<fork_span> out;
    std::map<const std::string*, const time_mark*> newest;
    for (std::size_t i = 0; i + 1 < steps.size(); ++i) {
        const step& now = steps[i];
        if (now.mark != nullptr && timeline_->counts(*now.mark, now.wall_ms))
            newest[now.member] = now.mark;
        if (steps[i + 1].wall_ms == now.wall_ms) continue;
        std::vector<const time_mark*> marks;
        for (const auto& [member, mark] : newest) {
            if (timeline_->counts(*mark, now.wall_ms)) marks.push_back(mark);
        }
        auto kind = kind_of(*timeline_, marks);
        if (!kind) continue;
        if (out.empty() || out.back().what != *kind || out.back().when.last_ms + 1 != now.wall_ms)
            out.push_back({{now.wall_ms, 0}, *kind});
        out.back().when.last_ms = steps[i + 1].wall_ms - 1;
    }
    for (fork_span& one : out) {
        for (std::uint64_t wall_ms : {one.when.first_ms, one.when.last_ms}) {
            if (one.what != fork_span::kind::ended) break;
            auto then = marked_on_any_branch(wall_ms);
            if (!then) return fail(then.error());
            auto branch = for_ended_branch(*then);
            if (branch && !branch->base_for(then->upto)) one.what = fork_span::kind::expired;
        }
    }
    return out;
}

// `all` are the ranges of the current timeline.
result<std::vector<time_range>> archive_reader::apart_from_forks(std::vector<time_range> all) {
    auto forks = fork_spans();
    if (!forks) return fail(forks.error());
    for (const fork_span& one : *forks) {
        all = without(all, one.when);
        if (one.what == fork_span::kind::ended) all = with(std::move(all), one.when);
    }
    return all;
}

result<std::optional<moment>> archive_reader::on_ended_branch(std::uint64_t wall_ms) {
    auto spans = fork_spans();
    if (!spans) return fail(spans.error());
    auto span = std::ranges::find_if(*spans, [&](const fork_span& one) {
        return one.when.first_ms <= wall_ms && wall_ms <= one.when.last_ms;
    });
    if (span == spans->end()) return std::nullopt;
    if (span->what == fork_span::kind::mixed) {
        return fail(errc::dot_reused,
                    "at " + time_text(wall_ms) +
                        " the members were on two branches of a fork, and a restore reads only "
                        "one. The nearest moments that can be restored are " +
                        time_text((span->when.first_ms - 1) / 1000 * 1000) + " and " +
                        time_text((span->when.last_ms / 1000 + 1) * 1000));
    }
    return marked_on_any_branch(wall_ms);
}

// No late changes belong to it, because only marks say on which branch a change lies.
result<moment> archive_reader::marked_on_any_branch(std::uint64_t wall_ms) {
    moment out{{}, {}, {}, 0};
    for (auto& [member, batches] : marks_) {
        auto mark = newest_mark(batches, wall_ms, true);
        if (!mark) return fail(mark.error());
        if (!*mark) continue;
        out.upto.join((*mark)->vector());
        out.wall_ms = std::max(out.wall_ms, (*mark)->wall_ms);
        out.marks.push_back(std::move(**mark));
    }
    return out;
}

// ---- forks that nobody has settled

result<std::optional<origin_state>>
archive_reader::find_other_branch(std::span<const origin_state> heads) {
    std::vector<origin_state> all(heads.begin(), heads.end());
    std::erase_if(all, [](const origin_state& one) { return one.last == run_hash{}; });
    std::ranges::sort(all, {},
                      [](const origin_state& one) { return std::pair(one.origin, one.counter); });
    auto run_at = run_source();
    for (std::size_t i = 0; i < all.size(); ++i) {
        const origin_state& head = all[i];
        if (i > 0 && all[i - 1].origin == head.origin && all[i - 1].counter == head.counter) {
            if (all[i - 1].last != head.last) return head;
            continue;
        }
        auto packs = runs_.cover(head.origin, head.counter - 1, head.counter);
        if (packs.empty() || packs.front().last == head.last) continue;
        auto run = run_at({head.origin, head.counter});
        if (!run && run.error().code != errc::log_damaged) return fail(run.error());
        if (run && *run && hash_of((**run).view) != head.last) return head;
    }
    return std::nullopt;
}

result<void> archive_reader::check_one_branch(std::span<const time_mark> marks,
                                              const listed_backup* base) {
    backup_manifest none;
    none.state.emplace();
    const backup_manifest& from = base == nullptr ? none : base->what;
    version_vector has = from.state->vector();
    std::vector<origin_state> heads;
    std::optional<origin_state> too_new;
    auto run_at = run_source();
    for (const time_mark& mark : marks) {
        if (mark.wall_ms <= from.moment.wall_ms && has.covers(mark.vector())) continue;
        for (const origin_state& head : mark.applied) {
            auto saved = std::ranges::find(from.state->origins, head.origin, &image_origin::id);
            bool is_saved = saved != from.state->origins.end() && head.counter <= saved->counter;
            if (is_saved && saved->last == head.last) continue;
            heads.push_back(head);
            if (!is_saved) continue;
            heads.push_back({saved->id, saved->counter, saved->last});
            // The runs that would show a fork by hashes may have expired. A stamp raises a suspicion, which
            // a fast clock does, too.
            auto run = run_at({head.origin, head.counter});
            hlc stamp = run && *run ? read_run_header((**run).view)->oldest : hlc{};
            if (stamp <= from.state->newest || stamp.ms() <= from.made_ms ||
                stamp.ms() > mark.wall_ms + clocks_differ_ms || is_device_name(saved->who.member))
                continue;
            auto is_in_backup = leads_to(*this, head, *saved);
            if (is_in_backup && !*is_in_backup)
                is_in_backup = has_start_of(*this, {head.origin, head.counter}, from);
            if (!is_in_backup) return fail(is_in_backup.error());
            if (!*is_in_backup) too_new = head;
        }
    }
    auto other = find_other_branch(heads);
    if (!other) return fail(other.error());
    if (!*other && too_new) {
        return fail(errc::dot_reused,
                    "the archive has two branches of the changes of member '" +
                        member_of(too_new->origin).value_or("") + "': its change " +
                        to_string(dot{too_new->origin, too_new->counter}) +
                        " is newer than backup '" + base->name + "', which has another one there" +
                        std::string(archived_fork_remedy));
    }
    if (!*other) return {};
    dot at{(*other)->origin, (*other)->counter};
    run_hash archived{};
    if (auto run = run_source()(at); run && *run) archived = hash_of((**run).view);
    for (const origin_state& head : heads) {
        if (head.origin == at.replica && head.counter == at.counter && head != **other)
            archived = head.last;
    }
    auto hex = [](run_hash hash) { return to_hex(static_cast<std::uint64_t>(hash)); };
    return fail(errc::dot_reused, "the archive has two branches of the changes of member '" +
                                      member_of(at.replica).value_or("") + "': at " +
                                      to_string(at) + " one has the hash " + hex((*other)->last) +
                                      ", and the other " + hex(archived) +
                                      std::string(archived_fork_remedy));
}

} // namespace weft
