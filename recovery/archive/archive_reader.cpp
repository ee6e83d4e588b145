#include "recovery/archive/archive_reader.hpp"

#include "base/reserved_key.hpp"
#include "clock/time_text.hpp"
#include "recovery/archive/age.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/parcel_store.hpp"
#include "recovery/archive/timeline.hpp"

#include <algorithm>

namespace weft {
namespace {

// The pack of one origin that was read last, and those behind it.
struct open_pack {
    std::vector<pack_name> next; // the next one is the last
    std::vector<shared_bytes> runs;
};

} // namespace

const time_mark* moment::widest() const {
    const time_mark* best = nullptr;
    std::uint64_t most = 0;
    for (const time_mark& mark : marks) {
        std::uint64_t covered = mark.vector().operations_beyond({});
        if (best == nullptr || covered > most) best = &mark;
        most = std::max(most, covered);
    }
    return best;
}

result<bytes> archive_reader::whole(const std::string& name, std::uint64_t size_bytes) {
    auto content = store_->get(name, 0, size_bytes);
    if (!content) return content;
    if (content->size() != size_bytes) {
        return fail(errc::log_damaged, store_->place() + ": " + name + " has " +
                                           std::to_string(content->size()) + " bytes, and not " +
                                           std::to_string(size_bytes));
    }
    return content;
}

archive_reader::archive_reader(object_store& store) : store_(with_parcels(store)) {}

result<archive_reader> archive_reader::open(object_store& store) {
    archive_reader out(store);
    auto about = read_about(store);
    if (!about) return fail(about.error());
    out.about_ = std::move(*about);

    auto backups = list_backups(store, &out.damaged_);
    if (!backups) return fail(backups.error());
    out.backups_ = std::move(*backups);

    auto parts = store.list(states_prefix);
    if (!parts) return fail(parts.error());
    for (stored_object& one : *parts) out.parts_.insert(std::move(one.name));
    // Runs are written before their marks, so they are listed after them.
    auto marks = out.store_->list(marks_prefix);
    if (!marks) return fail(marks.error());
    for (const stored_object& one : *marks) {
        if (auto name = parse_mark_batch_name(one.name))
            out.marks_[name->member].push_back({*name, nullptr});
    }
    auto packs = out.store_->list(runs_prefix);
    if (!packs) return fail(packs.error());
    for (const stored_object& one : *packs) {
        if (auto name = parse_pack_name(one.name)) out.runs_.add(*name);
    }
    if (auto followed = out.follow_timeline(); !followed) return fail(followed.error());
    return out;
}

std::string archive_reader::missing_part(const listed_backup& of) const {
    for (const state_part& part : of.what.parts) {
        if (!parts_.contains(name_of(part))) return name_of(part);
    }
    return {};
}

std::vector<std::string> archive_reader::objects_for(const backup_manifest& manifest,
                                                     std::vector<std::string>* missing) const {
    std::vector<std::string> out;
    auto add = [&](std::string name, bool is_there) {
        if (!is_there && missing != nullptr) missing->push_back(name);
        if (out.empty() || out.back() != name) out.push_back(std::move(name));
    };
    for (const state_part& part : manifest.parts)
        add(name_of(part), parts_.contains(name_of(part)));
    for (const pack_name& pack : manifest.packs) {
        if (!stored_runs().has(pack.origin, pack.first, pack.end)) {
            add(to_string(pack), false);
            continue;
        }
        for (const pack_name& now : stored_runs().cover(pack.origin, pack.first - 1, pack.end - 1))
            add(to_string(now), true);
    }
    return out;
}

result<std::string> archive_reader::member_of(replica_id origin) {
    for (const listed_backup& one : backups_) {
        if (!one.what.state) continue;
        auto found = std::ranges::find(one.what.state->origins, origin, &image_origin::id);
        if (found != one.what.state->origins.end()) return found->who.member;
    }
    auto first = run_source()({origin, 1});
    if (!first) return fail(first.error());
    auto who = *first ? read_run_header((**first).view)->who : std::nullopt;
    return who ? who->member : std::string();
}

result<std::vector<contact>> archive_reader::contacts() {
    std::map<std::string, std::uint64_t> until;
    for (const auto& [member, batches] : marks_) until[member] = batches.back().name.last_ms;
    return archived_contacts(*store_, until);
}

result<const listed_backup*> archive_reader::find(std::string_view name) const {
    std::string others;
    for (const listed_backup& one : backups_) {
        if (one.name == name) return &one;
        others += (others.empty() ? "" : ", ") + one.name;
    }
    return fail(errc::not_found, store_->place() + ": there is no backup '" + std::string(name) +
                                     "'; " +
                                     (others.empty() ? "there are none" : "there are: " + others));
}

// ---- moments

result<const mark_batch*> archive_reader::read(batch_place& which) {
    if (which.content) return which.content.get();
    auto content = store_->get(to_string(which.name), 0, UINT32_MAX);
    bool is_merged = !content && content.error().code == errc::not_found;
    if (is_merged) content = read_merged(which.name);
    if (!content) return fail(content.error());
    auto batch = decode_mark_batch(*content);
    if (!batch)
        return fail(batch.error().code, to_string(which.name) + ": " + batch.error().detail);
    // The runs of later marks may not be listed.
    auto is_later = [&](const time_mark& one) { return one.wall_ms > which.name.last_ms; };
    if (is_merged) std::erase_if(batch->marks, is_later);
    which.content = std::make_shared<const mark_batch>(std::move(*batch));
    return which.content.get();
}

// The marks were merged with others since they were listed.
result<bytes> archive_reader::read_merged(const mark_batch_name& name) {
    std::string was = to_string(name);
    auto now = store_->list(was.substr(0, was.rfind('/') + 1));
    if (!now) return fail(now.error());
    for (const stored_object& one : *now) {
        auto wider = parse_mark_batch_name(one.name);
        if (wider && wider->first_ms <= name.first_ms && name.last_ms <= wider->last_ms)
            return store_->get(one.name, 0, one.size_bytes);
    }
    return fail(errc::not_found, store_->place() + ": " + was + " is gone");
}

// Marks by a clock that most others doubt do not count. Batches overlap for a while after a merge.
result<std::optional<time_mark>> archive_reader::newest_mark(std::vector<batch_place>& of,
                                                             std::uint64_t wall_ms,
                                                             bool of_any_branch) {
    const time_mark* best = nullptr;
    for (auto at = of.rbegin(); at != of.rend(); ++at) {
        if (at->name.last_ms == 0 || (best != nullptr && at->name.last_ms < best->wall_ms)) break;
        if (at->name.first_ms > wall_ms) continue;
        auto batch = read(*at);
        if (!batch) return fail(batch.error());
        const std::vector<time_mark>& marks = (*batch)->marks;
        for (auto mark = marks.rbegin(); mark != marks.rend(); ++mark) {
            if (mark->clock_doubted || mark->wall_ms > wall_ms) continue;
            if (best != nullptr &&
                std::pair(mark->wall_ms, mark->at) <= std::pair(best->wall_ms, best->at))
                continue;
            if (of_any_branch ? timeline_->counts(*mark, wall_ms) : !is_ended(*mark)) best = &*mark;
        }
    }
    return best == nullptr ? std::optional<time_mark>() : *best;
}

result<moment> archive_reader::at_time(std::uint64_t wall_ms) {
    moment out;
    for (auto& [member, batches] : marks_) {
        auto mark = newest_mark(batches, wall_ms);
        if (!mark) return fail(mark.error());
        if (*mark) out.marks.push_back(std::move(**mark));
    }
    for (const listed_backup& one : backups_) {
        if (one.what.moment.wall_ms <= wall_ms && !one.what.moment.clock_doubted &&
            !is_ended(one.what.moment))
            out.marks.push_back(one.what.moment);
    }
    for (const time_mark& mark : out.marks) out.upto.join(mark.vector());
    if (out.marks.empty()) {
        return fail(errc::not_found,
                    store_->place() + ": nothing there is as old as " + time_text(wall_ms));
    }
    auto open = still_open(wall_ms);
    if (!open) return fail(open.error());
    out.open = std::move(*open);
    return out;
}

result<std::vector<std::string>> archive_reader::dated_by_one_clock(const version_vector& upto,
                                                                    std::uint64_t wall_ms) {
    std::map<std::string, version_vector> had;
    for (auto& [member, batches] : marks_) {
        auto mark = newest_mark(batches, wall_ms + contact_slack_ms);
        if (!mark) return fail(mark.error());
        had[member] = *mark ? (*mark)->vector() : version_vector();
    }
    std::map<std::string, std::uint64_t> operations;
    for (const auto& e : upto.entries()) {
        auto has_all = [&](const auto& one) { return one.second.at(e.replica) >= e.counter; };
        auto witnesses = static_cast<std::size_t>(std::ranges::count_if(had, has_all));
        if (witnesses > 1 || witnesses == had.size()) continue;
        auto writer = member_of(e.replica);
        if (!writer) return fail(writer.error());
        std::uint64_t seen = 0;
        for (const auto& [member, vector] : had) {
            if (member != *writer) seen = std::max(seen, vector.at(e.replica));
        }
        if (seen < e.counter)
            operations[writer->empty() ? to_string(e.replica) : *writer] += e.counter - seen;
    }
    std::vector<std::string> out;
    for (const auto& [member, count] : operations)
        out.push_back(member + " (" + std::to_string(count) + " operations)");
    return out;
}

result<std::vector<std::string>> archive_reader::still_open(std::uint64_t wall_ms) {
    auto all = members();
    if (!all) return fail(all.error());
    std::vector<std::string> out;
    for (const auto& [member, newest_ms] : *all) {
        if (newest_ms > wall_ms) continue;
        out.push_back(member + (newest_ms == 0 ? " (it has archived nothing yet)"
                                               : " (archived up to " + time_text(newest_ms) + ")"));
    }
    return out;
}

// Counts members that archived lately, and those that these name. Any other one may be gone.
result<std::map<std::string, std::uint64_t>> archive_reader::members() {
    constexpr std::uint64_t lately_ms = 3'600'000;
    std::uint64_t last_ms = 0;
    for (const auto& [member, batches] : marks_)
        last_ms = std::max(last_ms, batches.back().name.last_ms);
    std::map<std::string, std::uint64_t> out;
    for (auto& [member, batches] : marks_) {
        auto newest = read(batches.back());
        if (!newest) return fail(newest.error());
        std::uint64_t newest_ms = batches.back().name.last_ms;
        if (newest_ms == 0 || newest_ms + lately_ms < last_ms) continue;
        out[member] = newest_ms;
        for (const std::string& other : (*newest)->others) {
            auto known = marks_.find(other);
            std::uint64_t other_ms = known == marks_.end() ? 0 : known->second.back().name.last_ms;
            // A member whose clock was always doubted archives marks, but none of them counts.
            if (known == marks_.end() || other_ms > 0) out[other] = other_ms;
        }
    }
    return out;
}

result<std::uint64_t> archive_reader::complete_until(const version_vector& upto) {
    auto all = members();
    if (!all) return fail(all.error());
    auto beyond = first_time([&](const version_vector& then) { return !upto.covers(then); });
    if (!beyond) return beyond;
    std::uint64_t out = marks_.empty() || *beyond == 0 ? 0 : *beyond - 1;
    for (const auto& [member, newest_ms] : *all) out = std::min(out, newest_ms);
    return out;
}

version_vector archive_reader::furthest() const {
    version_vector out = runs_.reach({});
    for (const listed_backup& one : backups_) {
        if (!one.what.state || is_ended(one.what.moment)) continue;
        version_vector reached = runs_.reach(one.what.state->vector());
        if (reached.operations_beyond({}) > out.operations_beyond({})) out = std::move(reached);
    }
    for (const listed_backup& one : backups_) { // see bases_for
        if (!one.what.state || is_ended(one.what.moment) || !missing_part(one).empty() ||
            out.covers(one.what.state->vector()))
            continue;
        out.join(one.what.state->vector());
        out = runs_.reach(out);
    }
    return out;
}

result<moment> archive_reader::latest() {
    auto out = at_time(UINT64_MAX);
    if (!out && out.error().code != errc::not_found) return out;
    if (!out) out = moment{};
    out->upto = furthest();
    if (out->upto.empty()) {
        auto areas = archived_areas(*store_); // then the common area may well be empty
        if (!areas) return fail(areas.error());
        if (!runs_.all().empty())
            return fail(errc::not_found, store_->place() +
                                             ": its first changes are missing, and no backup has "
                                             "them; run 'weft backups repair', or make a backup");
        if (areas->empty())
            return fail(errc::not_found, store_->place() + ": neither a backup nor runs are there");
    }
    auto beyond = std::ranges::stable_partition(
        out->marks, [&](const time_mark& mark) { return out->upto.covers(mark.vector()); });
    if (auto one = check_one_branch(beyond); !one) return fail(one.error());
    out->marks.erase(beyond.begin(), beyond.end());
    return out;
}

std::shared_ptr<const named_change> find_change(const decoded_run& in, dot operation,
                                                version_vector before) {
    for (const change_view& change : in.changes) {
        if (operation.counter < change.first || operation.counter >= change.end) continue;
        auto out = std::make_shared<named_change>();
        out->last = {operation.replica, change.end - 1};
        if (in.header.joint) out->parts = in.header.joint->parts;
        out->after = std::move(before);
        out->after.advance(out->last.replica, out->last.counter);
        for (const auto& op : change.operations) out->keys.emplace(op.path.front());
        return out;
    }
    return nullptr;
}

result<moment> archive_reader::before(dot operation) {
    auto comes = first_time([&](const version_vector& upto) { return upto.covers(operation); });
    if (!comes) return fail(comes.error());
    auto out = at_time(*comes - 1);
    if (!out && out.error().code != errc::not_found) return out;
    if (!out) out = moment{};
    auto run = run_source()(operation);
    if (!run) return fail(run.error());
    if (!*run) {
        return fail(errc::not_found, store_->place() + ": the change with the operation " +
                                         to_string(operation) + " is not there");
    }
    auto decoded = decode_run((**run).view);
    if (!decoded) return fail(errc::log_damaged, decoded.error().detail);
    version_vector closed = out->upto;
    for (const change_view& change : (*decoded)->changes) {
        if (change.end <= operation.counter) continue;
        out->upto.advance(operation.replica, change.first - 1);
        for (const auto& e : change.dependencies) out->upto.advance(e.replica, e.counter);
        break;
    }
    if (auto added = add_causes(out->upto, std::move(closed)); !added) return fail(added.error());
    out->change = find_change(**decoded, operation, out->upto);
    return out;
}

// Adds to `upto` what its changes beyond `closed`, which lacks no cause, build on.
result<void> archive_reader::add_causes(version_vector& upto, version_vector closed) {
    auto runs = run_source();
    while (!closed.covers(upto)) {
        auto next = upto.above(closed).front();
        auto run = runs({next.replica, closed.at(next.replica) + 1});
        if (!run) return fail(run.error());
        if (!*run) return {}; // whoever wants to go there is notified
        auto decoded = decode_run((**run).view);
        if (!decoded) return fail(errc::log_damaged, decoded.error().detail);
        for (const change_view& change : (*decoded)->changes) {
            if (change.end - 1 > next.counter) break;
            for (const auto& e : change.dependencies) upto.advance(e.replica, e.counter);
        }
        closed.advance(next.replica, std::min(next.counter, (*decoded)->header.end - 1));
    }
    return {};
}

moment archive_reader::at_backup(const listed_backup& which) {
    return {which.what.moment.vector(), {which.what.moment}};
}

// ---- what can be restored

result<const listed_backup*> archive_reader::base_for(const version_vector& upto) const {
    const listed_backup* best = nullptr;
    std::uint64_t least = runs_.cover({}, upto) ? upto.operations_beyond({}) : UINT64_MAX;
    for (const listed_backup& one : backups_) {
        if (!one.what.state || !missing_part(one).empty() || is_ended(one.what.moment)) continue;
        version_vector has = one.what.state->vector();
        if (!upto.covers(has) || !runs_.cover(has, upto)) continue;
        std::uint64_t left = upto.operations_beyond(has);
        if (left >= least) continue;
        best = &one;
        least = left;
    }
    if (least != UINT64_MAX) return best;
    // The place where the runs behind the closest state end.
    version_vector reached = runs_.reach({});
    for (const listed_backup& one : backups_) {
        if (one.what.state && !is_ended(one.what.moment) && upto.covers(one.what.state->vector()))
            reached.join(runs_.reach(one.what.state->vector()));
    }
    auto lacks = upto.above(reached);
    std::string missing =
        lacks.empty()
            ? "a state that is old enough"
            : "the run with the operation " +
                  to_string(dot{lacks.front().replica, reached.at(lacks.front().replica) + 1});
    return fail(errc::not_found,
                store_->place() + ": " + missing +
                    " is missing. 'weft backups list' shows what can be restored, and "
                    "'weft backups repair' has members bring what is missing");
}

// Vectors only grow with the time, so half of what is left can be excluded at each look.
result<std::uint64_t>
archive_reader::first_time(const std::function<bool(const version_vector&)>& fulfils) {
    std::uint64_t low = UINT64_MAX;
    std::uint64_t high = 0;
    for (const auto& [member, batches] : marks_) {
        for (const batch_place& one : batches) {
            if (one.name.last_ms == 0) continue;
            low = std::min(low, one.name.first_ms);
            break;
        }
        high = std::max(high, batches.back().name.last_ms + 1);
    }
    for (const listed_backup& one : backups_) {
        if (one.what.moment.clock_doubted) continue;
        low = std::min(low, one.what.moment.wall_ms);
        high = std::max(high, one.what.moment.wall_ms + 1);
    }
    while (low < high) {
        std::uint64_t middle = low + (high - low) / 2;
        auto then = at_time(middle);
        if (!then && then.error().code != errc::not_found) return fail(then.error());
        if (then && fulfils(then->upto)) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

std::vector<std::uint64_t> archive_reader::times() const {
    std::vector<std::uint64_t> out;
    for (const auto& [member, batches] : marks_) {
        for (const batch_place& one : batches) {
            if (one.name.last_ms == 0) continue;
            out.insert(out.end(), {one.name.first_ms, one.name.last_ms});
        }
    }
    for (const listed_backup& one : backups_) {
        if (!one.what.moment.clock_doubted) out.push_back(one.what.made_ms);
    }
    return out;
}

result<std::map<std::string, time_mark>> archive_reader::newest_marks() {
    std::map<std::string, time_mark> out;
    for (auto& [member, batches] : marks_) {
        auto mark = newest_mark(batches, UINT64_MAX);
        if (!mark) return fail(mark.error());
        if (*mark) out[member] = std::move(**mark);
    }
    return out;
}

result<version_vector> archive_reader::marked(std::uint64_t wall_ms) {
    version_vector out;
    for (auto& [member, batches] : marks_) {
        auto mark = newest_mark(batches, wall_ms);
        if (!mark) return fail(mark.error());
        if (*mark) out.join((**mark).vector());
    }
    return out;
}

result<std::vector<time_range>> archive_reader::ranges() {
    std::vector<time_range> out;
    if (marks_.empty()) return out;
    std::vector<version_vector> bases = {{}};
    for (const listed_backup& one : backups_) {
        if (one.what.state && !is_ended(one.what.moment)) bases.push_back(one.what.state->vector());
    }
    version_vector reached;
    for (const version_vector& base : bases) {
        if (!out.empty() && reached.covers(base)) continue; // inside of the range before
        reached = runs_.reach(base);
        auto begin = first_time([&](const version_vector& upto) { return upto.covers(base); });
        if (!begin) return fail(begin.error());
        auto end = first_time([&](const version_vector& upto) { return !reached.covers(upto); });
        if (!end) return fail(end.error());
        if (*begin < *end) out.push_back({*begin, *end - 1});
    }
    return apart_from_forks(std::move(out));
}

// Where the marks begin, an older state stands for the runs before it: those may have expired. Without such
// a state the runs begin with the first that are there. But while the archive has its first marks, all runs
// are expected: expiry notes those that it takes then as gaps.
result<archive_reader::expected_runs> archive_reader::expected() {
    expected_runs out;
    std::uint64_t begin_ms = UINT64_MAX;
    bool is_whole = false;
    for (auto& [member, batches] : marks_) {
        begin_ms = std::min(begin_ms, batches.front().name.last_ms);
        is_whole = is_whole || is_among_first_marks(batches.front().name.first_ms, about_.made_ms);
        auto newest = newest_mark(batches, UINT64_MAX);
        if (!newest) return fail(newest.error());
        if (*newest) out.upto.join((*newest)->vector());
    }
    version_vector oldest;
    const listed_backup* base = nullptr;
    for (const listed_backup& one : backups_) { // the oldest is the first
        if (!one.what.state || is_ended(one.what.moment)) continue;
        if (oldest.empty()) oldest = one.what.state->vector();
        if (one.what.moment.wall_ms <= begin_ms) base = &one;
    }
    if (marks_.empty()) return out;
    for (const auto& [origin, packs] : runs_.all()) out.upto.advance(origin, packs.back().end - 1);
    for (const auto& e : out.upto.entries()) {
        auto packs = runs_.all().find(e.replica);
        std::uint64_t after = oldest.at(e.replica);
        if (base != nullptr) {
            after = base->what.state->vector().at(e.replica);
        } else if (is_whole) {
            after = 0;
        } else if (packs != runs_.all().end()) {
            after = std::min(after, packs->second.front().first - 1);
        }
        if (after > 0) out.after.advance(e.replica, std::min(after, e.counter));
    }
    return out;
}

// If the pack was merged with others since it was listed, gives the one that has `wanted` now.
result<std::vector<shared_bytes>> archive_reader::read_pack(const pack_name& name, dot wanted) {
    auto out = runs_in_pack(*store_, runs_.object_of(name));
    if (!out && out.error().code == errc::not_found) {
        auto now = list_packs(*store_, name.origin, wanted.counter - 1);
        if (!now) return fail(now.error());
        for (auto wider = now->begin(); wider != now->end() && !out; ++wider) {
            if (wider->first > wanted.counter) continue;
            auto merged = runs_in_pack(*store_, *wider);
            if (merged || merged.error().code != errc::not_found) out = std::move(merged);
        }
    }
    // The rest may be of another branch.
    while (out && !out->empty() && read_run_header(out->back().view)->first >= name.end)
        out->pop_back();
    return out;
}

past::run_source archive_reader::run_source() {
    auto open = std::make_shared<std::map<replica_id, open_pack>>();
    return [this, open](dot wanted) -> result<std::optional<shared_bytes>> {
        open_pack& from = (*open)[wanted.replica];
        auto find = [&]() -> std::optional<shared_bytes> {
            auto at = std::ranges::partition_point(from.runs, [&](const shared_bytes& run) {
                return read_run_header(run.view)->end <= wanted.counter;
            });
            if (at == from.runs.end() || read_run_header(at->view)->first > wanted.counter)
                return std::nullopt;
            return *at;
        };
        if (auto run = find()) return run;
        if (from.next.empty() || from.next.back().first > wanted.counter ||
            from.next.back().end <= wanted.counter) {
            from.next = runs_.cover(wanted.replica, wanted.counter - 1, UINT64_MAX - 1);
            std::reverse(from.next.begin(), from.next.end());
        }
        from.runs.clear();
        if (from.next.empty()) return std::optional<shared_bytes>();
        pack_name name = from.next.back();
        from.next.pop_back();
        auto runs = read_pack(name, wanted);
        if (!runs) return fail(runs.error());
        from.runs = std::move(*runs);
        return find();
    };
}

result<state_image> archive_reader::load_state(const backup_manifest& full,
                                               const key_filter& wanted,
                                               const std::function<void(std::uint64_t)>& on_bytes,
                                               const paging& pages) {
    state_image out;
    out.header = *full.state;
    const auto take = part_loader(out.objects, pages, wanted);
    for (const state_part& part : full.parts) {
        auto content = whole(name_of(part), part.stored_bytes);
        if (!content) return fail(content.error());
        auto read = unpack_chunks(part, *content, [&](byte_view chunk) -> result<void> {
            auto taken = read_image_chunk(chunk, take);
            if (taken) return {};
            return fail(errc::log_damaged, name_of(part) + ": " + taken.error().detail);
        });
        if (!read) return fail(read.error());
        if (on_bytes) on_bytes(part.raw_bytes);
    }
    if (out.objects.has_holes())
        return fail(errc::log_damaged, "a text or list of that backup lacks some of its items");
    if (!wanted && out.objects.digest() != out.header.digest) {
        return fail(errc::log_damaged,
                    "the state of that backup does not match its digest: digest " +
                        to_string(out.objects.digest()) + ", stated " +
                        to_string(out.header.digest));
    }
    return out;
}

} // namespace weft
