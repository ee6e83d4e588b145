#include "recovery/archive/area_moments.hpp"

#include "clock/time_text.hpp"
#include "recovery/archive/concurrent_changes.hpp"
#include "recovery/archive/run_order.hpp"

#include <algorithm>

namespace weft {
namespace {

// The parts of one change are stamped by the clocks of their areas, which differ by less than this.
constexpr std::uint64_t part_stamps_differ_ms = 1'000;

// Whether the repository has the area's changes from the very first one on.
bool has_first_changes(const archive_reader& from) {
    for (const auto& [origin, packs] : from.runs().all()) {
        if (from.runs().cover(origin, 0, 1).empty()) return false;
    }
    auto oldest = std::find_if(from.backups().begin(), from.backups().end(),
                               [](const listed_backup& one) { return one.what.state.has_value(); });
    return oldest == from.backups().end() ||
           from.runs().reach({}).covers(oldest->what.state->vector());
}

bool has_sequence(const child_entry& one) {
    const auto* inner = std::get_if<map_store>(&one.value.unhidden().data());
    return is_sequence(one.key.type().kind) ||
           (inner != nullptr && std::ranges::any_of(inner->children(), has_sequence));
}

bool holds_sequence(const keyspace& state) {
    key_cursor at(state);
    while (at && !has_sequence(*at)) ++at;
    return static_cast<bool>(at);
}

result<moment> find_in_area(object_store& whole, const std::string& area, archive_reader& from,
                            const wanted_moment& to, std::uint64_t now_ms) {
    auto common = archive_reader::open(whole);
    if (!common) return fail(common.error());
    auto moments = area_moments::of(whole, *common, to, now_ms);
    if (!moments) return fail(moments.error());
    if (moments->backup() && !moments->backup()->contains(area))
        return fail(errc::not_found, "backup '" + to.at + "' does not have area '" + area + "'");
    auto there = moments->in(area, from);
    if (!there) return fail(there.error());
    if (!there->unknown.empty()) return fail(in_area(area, {errc::not_found, there->unknown}));
    return std::move(there->when);
}

} // namespace

result<archived_past> read_past(object_store& whole, const std::string& area,
                                const wanted_moment& to, const moment& known, std::uint64_t now_ms,
                                const key_filter& wanted, const paging& pages) {
    std::unique_ptr<object_store> part = area.empty() ? nullptr : open_area_objects(whole, area);
    auto archive = archive_reader::open(part ? *part : whole);
    if (!archive && part && archive.error().code == errc::not_found) {
        if (auto about = read_about(whole); !about) return fail(about.error());
        return fail(errc::not_found, whole.place() + " has nothing of area '" + area + "' yet");
    }
    if (!archive) return fail(archive.error());
    result<moment> when = known;
    if (known.upto.empty())
        when = part ? find_in_area(whole, area, *archive, to, now_ms)
                    : find_moment(*archive, to, now_ms);
    if (!when) return fail(when.error());
    auto built = rebuild(*archive, *when, false, wanted, {}, pages);
    if (!built) return fail(built.error());
    // A revert finds the items of a text by their ids, and another branch has other items under them.
    if (archive->for_ended_branch(*when) && holds_sequence(built->image.objects)) {
        return fail(
            errc::dot_reused,
            "that moment is on a timeline that has ended, so texts and lists cannot go back "
            "to it. Restore it into a new directory, and export what you need from there");
    }
    return archived_past{std::move(*when), std::move(built->image.objects)};
}

result<version_vector>
read_changes(object_store& whole, const std::string& area, const version_vector& after,
             const version_vector& upto,
             const std::function<void(replica_id, const change_view&)>& take) {
    auto store = open_area_objects(whole, area);
    auto archive = archive_reader::open(*store);
    if (!archive) return fail(archive.error());
    run_order order{archive->run_source(), after, upto};
    for (;;) {
        auto runs = order.next();
        if (!runs) return fail(runs.error());
        if (runs->empty()) return std::move(order.have);
        for (const shared_bytes& run : *runs) {
            auto decoded = decode_run(run.view);
            if (!decoded) return fail(decoded.error());
            replica_id origin = (*decoded)->header.origin;
            for (const change_view& change : (*decoded)->changes) {
                if (!after.covers({origin, change.first})) take(origin, change);
            }
        }
    }
}

result<area_moments> area_moments::of(object_store& whole, archive_reader& common,
                                      const wanted_moment& wanted, std::uint64_t now_ms) {
    area_moments out;
    out.wanted_ = wanted;
    out.now_ms_ = now_ms;
    if (wanted.is_latest()) return out;
    auto known = common.find(wanted.at) ? std::vector<contact>() : common.contacts();
    if (!known) return fail(known.error());
    out.contacts_ = std::move(*known);
    if (!wanted.before.empty()) return out;
    if (auto backup = common.find(wanted.at)) {
        auto parts = read_area_backups(whole, (*backup)->name, (*backup)->what);
        if (!parts) return fail(parts.error());
        out.backup_ = std::move(*parts);
    } else if (auto time = parse_time(wanted.at, now_ms); time && !parse_vector(wanted.at)) {
        auto listed = listed_time(common, *time);
        if (!listed && listed.error().code != errc::not_found) return fail(listed.error());
        out.wall_ms_ = listed.value_or(0);
    }
    return out;
}

void area_moments::go_by_time(std::uint64_t wall_ms) {
    wall_ms_ = std::max<std::uint64_t>(wall_ms, 1);
}

result<area_moments::found> area_moments::in(const std::string& area, archive_reader& from) const {
    if (backup_) return in_backup(area, from);
    if (wall_ms_ != 0) return at_wall_time(from);
    bool is_empty = from.runs().all().empty() && from.backups().empty();
    if (wanted_.is_latest() && is_empty) return found{};
    auto when = find_moment(from, wanted_, now_ms_);
    if (!when && wanted_.is_latest() && when.error().code == errc::not_found)
        return found{{}, "the archive has neither a backup of it nor its first changes"};
    if (!when) return fail(when.error());
    when->open.clear(); // the marks of an area do not name the other members
    return found{std::move(*when), {}};
}

result<area_moments::found> area_moments::in_backup(const std::string& area,
                                                    archive_reader& from) const {
    auto part = backup_->find(area);
    if (part == backup_->end()) return found{};
    if (part->second.name.empty())
        return found{{}, "the backup was made without it: " + part->second.left_out};
    auto own = from.find(part->second.name);
    if (!own) return fail(own.error());
    return found{archive_reader::at_backup(**own), {}};
}

result<area_moments::found> area_moments::at_wall_time(archive_reader& from) const {
    auto ended = from.on_ended_branch(wall_ms_);
    if (!ended) return fail(ended.error());
    if (*ended) return found{std::move(**ended), {}};
    auto marked = from.at_time(wall_ms_);
    if (!marked && marked.error().code != errc::not_found) return fail(marked.error());
    if (!marked && !has_first_changes(from)) {
        auto times = from.times();
        return found{{},
                     times.empty()
                         ? "the archive has no moment of it"
                         : "the archive has it only from " +
                               time_text(*std::min_element(times.begin(), times.end())) + " on"};
    }
    moment start = marked.value_or(moment{});
    start.open.clear();
    auto when = from.with_late_changes(std::move(start), wall_ms_, contacts_);
    if (!when) return fail(when.error());
    return found{std::move(*when), {}};
}

void torn_changes::add(const std::string& area, const rebuilt_state& built) {
    states_ms_ = std::max(states_ms_, built.state_ms);
    for (const auto& [first, part] : built.joint_parts) {
        auto at =
            open_.try_emplace(part.of.number, change{area, first, part.stamp_ms, part.of.parts})
                .first;
        if (++at->second.found == at->second.parts) open_.erase(at);
    }
}

std::vector<std::string> torn_changes::describe() const {
    std::vector<const change*> torn;
    for (const auto& [number, one] : open_) {
        if (one.stamp_ms > states_ms_ + part_stamps_differ_ms) torn.push_back(&one);
    }
    std::stable_sort(torn.begin(), torn.end(),
                     [](const change* a, const change* b) { return a->stamp_ms < b->stamp_ms; });
    std::vector<std::string> out;
    for (const change* one : torn) {
        out.push_back(std::to_string(one->found) + " of " + std::to_string(one->parts) +
                      " parts of the change " + to_string(one->first) + " in " +
                      (one->area.empty() ? "the common area" : "area '" + one->area + "'") +
                      ", made at " + time_text(one->stamp_ms));
    }
    return out;
}

result<archived_past> add_concurrent_changes(object_store& whole, const std::string& area,
                                             archived_past before, const version_vector& here,
                                             const key_filter& wanted, const paging& pages) {
    concurrent_changes later(before.when);
    auto read = read_changes(whole, area, before.when.upto, here,
                             std::bind_front(&concurrent_changes::note, &later));
    if (!read) return fail(read.error());
    result<archived_past> out = std::move(before);
    if (const auto upto = later.upto()) {
        moment without = out->when;
        without.upto = *upto;
        out = read_past(whole, area, {}, without, 0, wanted, pages);
    }
    if (out) out->unread = later.unread(here);
    return out;
}

} // namespace weft
