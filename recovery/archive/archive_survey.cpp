#include "recovery/archive/archive_survey.hpp"

#include "recovery/archive/area_objects.hpp"
#include "replica/areas/held_area.hpp"

namespace weft {
namespace {

result<void> survey_repository(archive_reader& archive, object_store& store,
                               const std::optional<version_vector>& applied, archive_survey& out) {
    auto holes = holes_in(archive, store);
    if (!holes) return fail(holes.error());
    out.holes = std::move(*holes);
    out.restorable = archive.furthest();
    for (const auto& [origin, packs] : archive.runs().all())
        out.newest.advance(origin, packs.back().end - 1);
    for (const listed_backup& one : archive.backups()) {
        if (!one.what.state || archive.is_void(one)) continue;
        out.newest.join(one.what.state->vector());
        out.newest_state = one.what.state->origins;
    }
    auto latest = archive.at_time(UINT64_MAX);
    if (!latest && latest.error().code != errc::not_found) return fail(latest.error());
    for (const time_mark& mark : latest.value_or(moment{}).marks) {
        if (mark.vector() == out.newest) out.hashes.insert(area_hash(out.newest, mark.digest));
    }
    for (const auto& e : out.newest.above(applied.value_or(out.newest))) {
        auto member = archive.member_of(e.replica);
        if (!member) return fail(member.error());
        out.members[e.replica] = std::move(*member);
    }
    return {};
}

} // namespace

result<archive_survey> survey_archive(object_store& whole, const std::string& area,
                                      const version_vector& archived,
                                      const std::optional<version_vector>& applied) {
    archive_survey out;
    std::shared_ptr<object_store> store = open_area_objects(whole, area);
    auto opened = archive_reader::open(*store);
    if (!opened && (area.empty() || opened.error().code != errc::not_found))
        return fail(opened.error());
    if (opened) {
        auto archive = std::make_shared<archive_reader>(std::move(*opened));
        if (auto done = survey_repository(*archive, *store, applied, out); !done)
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
