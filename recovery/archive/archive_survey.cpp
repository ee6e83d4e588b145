#include "recovery/archive/archive_survey.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/ended_changes.hpp"
#include "recovery/archive/timeline.hpp"
#include "replica/areas/held_area.hpp"

#include <algorithm>

namespace weft {
namespace {

result<void> survey_ended(archive_reader& archive, const version_vector& applied,
                          archive_survey& out) {
    std::uint64_t changes = 0;
    auto counted = for_each_ended_change(archive, [&](const void_change&) { ++changes; }, applied);
    auto backups = std::ranges::count_if(archive.backups(), [&](const listed_backup& one) {
        return archive.current_timeline().keeps(one.what.moment);
    });
    if (backups > 0) out.ended = std::to_string(backups) + (backups == 1 ? " backup" : " backups");
    if (changes > 0) {
        out.ended += (backups > 0 ? " and " : "") + std::to_string(changes) +
                     (changes == 1 ? " change" : " changes");
    }
    return counted;
}

result<void> survey_branches(archive_reader& archive, const timeline_claim& claim,
                             const moment& latest, archive_survey& out) {
    const std::vector<origin_state>& heads = claim.state.applied;
    if (auto done = find_forks_in_backups(archive, claim, out.forks); !done) return done;
    if (!vector_of(heads).covers(out.newest)) { // the member may fetch something
        auto other = archive.find_other_branch(heads);
        if (!other) return fail(other.error());
        if (*other) out.forks.try_emplace((*other)->origin, 0);
        for (const origin_state& head : heads) { // the archive may have only the runs behind it
            if (archive.runs().has(head.origin, head.counter, head.counter + 1)) continue;
            auto next = archive.run_source()({head.origin, head.counter + 1});
            if (next && *next && read_run_header((**next).view)->previous != head.last)
                out.forks.try_emplace(head.origin, 0);
        }
        auto one = archive.check_one_branch(latest.marks,
                                            archive.base_for(out.restorable).value_or(nullptr));
        if (!one && one.error().code != errc::dot_reused) return one;
        out.has_open_fork = !one;
    }
    if (out.forks.empty()) return {};
    auto marks = archive.newest_marks();
    if (!marks) return fail(marks.error());
    for (const auto& [member, mark] : *marks) {
        for (const origin_state& head : mark.applied) {
            auto fork = out.forks.find(head.origin);
            if (fork == out.forks.end() || head.counter <= fork->second) continue;
            auto other = archive.find_other_branch({&head, 1});
            if (!other) return fail(other.error());
            if (!*other && std::ranges::count(heads, head) == 0) out.on_its_branch.insert(member);
        }
    }
    return {};
}

result<void> survey_repository(archive_reader& archive, object_store& store,
                               const std::optional<timeline_claim>& claim, archive_survey& out) {
    auto holes = holes_in(archive, store);
    if (!holes) return fail(holes.error());
    out.holes = std::move(*holes);
    if (!archive.timelines().empty()) out.timeline = archive.timelines().back().number;
    out.restorable = archive.furthest();
    for (const auto& [origin, packs] : archive.runs().all())
        out.newest.advance(origin, packs.back().end - 1);
    for (const listed_backup& one : archive.backups()) {
        if (!one.what.state || archive.is_ended(one.what.moment)) continue;
        out.newest.join(one.what.state->vector());
        out.newest_state = one.what.state->vector();
    }
    auto latest = archive.at_time(UINT64_MAX);
    if (!latest && latest.error().code != errc::not_found) return fail(latest.error());
    for (const time_mark& mark : latest.value_or(moment{}).marks) {
        if (mark.vector() == out.newest) out.hashes.insert(area_hash(out.newest, mark.digest));
    }
    version_vector applied = claim ? claim->state.vector() : out.newest;
    for (const auto& e : out.newest.above(applied)) {
        auto member = archive.member_of(e.replica);
        if (!member) return fail(member.error());
        out.members[e.replica] = std::move(*member);
    }
    auto counted = survey_ended(archive, applied, out);
    if (!counted || !claim) return counted;
    return survey_branches(archive, *claim, latest.value_or(moment{}), out);
}

} // namespace

result<archive_survey> survey_archive(object_store& whole, const std::string& area,
                                      const version_vector& archived,
                                      const std::optional<timeline_claim>& claim,
                                      const found_forks& doubted) {
    archive_survey out;
    out.forks = doubted;
    std::shared_ptr<object_store> store = open_area_objects(whole, area);
    auto opened = archive_reader::open(*store);
    if (!opened && (area.empty() || opened.error().code != errc::not_found))
        return fail(opened.error());
    if (opened) {
        auto archive = std::make_shared<archive_reader>(std::move(*opened));
        if (auto done = survey_repository(*archive, *store, claim, out); !done)
            return fail(done.error());
        out.runs = [store, archive, next = archive->run_source()](dot at) { return next(at); };
    }
    // No mark tells of the newest runs if their marks were lost with them.
    version_vector accounted = out.newest;
    for (const missing_runs& one : out.holes.missing) accounted.advance(one.origin, one.end - 1);
    for (const auto& e : archived.above(accounted))
        out.holes.missing.push_back({e.replica, accounted.at(e.replica) + 1, e.counter + 1});
    for (auto* all : {&out.holes.missing, &out.holes.gaps}) {
        for (missing_runs& one : *all) one.area = area;
    }
    return out;
}

} // namespace weft
