#include "replica/areas/area_exposure.hpp"

#include "replica/api/replica.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t exposed_parts_max = 1'000;

// The caller may hold the lock already, in a transaction.
template <class Use>
auto read_core(driver& engine, Use use) {
    return engine.inside() ? use(engine.unlocked_core()) : engine.with_core(use);
}

bool survives(const std::string& member, const region_exposure& lost) {
    return std::ranges::count(lost.members, member) == 0;
}

// What the members outside that region have confirmed, and the archive.
version_vector safe_without(driver& engine, const region_exposure& lost, bool archive_stays,
                            const std::set<std::string>& gone,
                            const std::map<std::string, version_vector>& stated) {
    return read_core(engine, [&](core& c) {
        const auto& archived = c.data.marks.archived();
        version_vector out = archive_stays && archived ? archived->upto : version_vector();
        auto stays = [&](const std::string& member) {
            // What a member confirmed before it released the area is erased there.
            if (!engine.is_common() && !is_device_name(member) &&
                std::ranges::count(c.links.expiry.holders(), member) == 0)
                return false;
            return !member.empty() && survives(member, lost) && !gone.contains(member) &&
                   !c.links.membership.listed().is_gone(member);
        };
        if (stays(c.name())) out.join(c.links.holders.confirmed_by(c.name()));
        auto add = [&](const std::string& member) {
            // A member may have lost its disk since it confirmed, so its newest word counts.
            if (stays(member))
                out.join(stated.contains(member) ? stated.at(member)
                                                 : c.links.holders.confirmed_by(member));
        };
        for (const peer_entry& one : c.links.peers) add(one.name);
        for (const listed_member& one : c.links.membership.listed().members) add(one.what.name);
        return out;
    });
}

region_exposure missing_beyond(driver& engine, replica& shown, const version_vector& safe) {
    region_exposure out;
    read_core(engine, [&](core& c) {
        out.missing = c.data.history.lacked_by(safe);
        for (const auto& e : c.applied().above(safe)) {
            std::uint64_t there = safe.at(e.replica);
            out.parts.push_back({c.data.history.member_of(e.replica),
                                 {e.replica, there + 1},
                                 e.counter - there,
                                 engine.area()});
        }
    });
    if (out.missing.changes == 0) out.missing.changes = out.missing.operations; // none is in memory
    if (engine.inside() || !engine.run().in_loop_thread()) return out;
    for (const auto& one : out.parts) {
        if (out.since_ms == 0U) break;
        out.since_ms = std::min<std::uint64_t>(out.since_ms.value_or(UINT64_MAX),
                                               replica_probe(shown).stamp_of(one.first).ms());
    }
    return out;
}

void add_missing(region_exposure& sum, const region_exposure& more) {
    sum.missing.operations += more.missing.operations;
    sum.missing.changes += more.missing.changes;
    sum.missing.bytes += more.missing.bytes;
    if (more.since_ms) sum.since_ms = std::min(sum.since_ms.value_or(UINT64_MAX), *more.since_ms);
    for (const auto& one : more.parts) {
        if (sum.parts.size() < exposed_parts_max) sum.parts.push_back(one);
    }
}

// A closed area does not remember who confirmed it. If in doubt, all of it counts as missing.
region_exposure exposure_of(area_set& areas, held_area& area, const region_exposure& lost,
                            bool archive_stays, const relayed_copies& copies,
                            bool may_open = true) {
    area_summary summary = summary_now(areas, area);
    if (summary.hash == 0 || copies.equal_areas.contains(area.name) ||
        (archive_stays && areas.archive().hash != 0 && summary.archived_at == areas.archive().hash))
        return {};
    // Whether those who confirmed the area before it was opened are outside of the region.
    bool confirmed_outside = lost.members.size() == 1 && archive_stays;
    for (const auto& [id, peer] : areas.links().peers()) {
        if (!survives(peer.name, lost) || !peer.has(area.name)) continue;
        if (areas.links().has_channel(id, area.name)) {
            // Until the peer's Hello is here, nothing better is known.
            confirmed_outside = confirmed_outside || (area.open && area.open->channels_to_come > 0);
        } else if (!areas.links().offers().is_coming(id, area.name) && summary.only_here == 0) {
            return {}; // a peer with another state would get a channel
        }
    }
    if (confirmed_outside && summary.only_here == 0) return {};
    bool was_closed = !area.open;
    const auto copied = copies.of_areas.find(area.name);
    if (was_closed && copied == copies.of_areas.end() && area.whole_loss &&
        area.whole_loss->first == summary.hash)
        return area.whole_loss->second;
    if (was_closed && !may_open) return {{}, {}, {}, {}, {}, UINT64_MAX};
    if (!areas.open_area(area)) return {{}, {}, {summary.only_here, summary.only_here, 0}, {}, {}};
    std::shared_ptr<driver> engine = area.open->engine;
    version_vector safe;
    // Of relayed members only their answers count, which are added below.
    std::map<std::string, version_vector> relayed;
    for (const auto& [name, durable] : copies.of_common) relayed.try_emplace(name);
    if (!was_closed)
        safe = safe_without(*engine, lost, archive_stays, areas.circle()->gone, relayed);
    if (copied != copies.of_areas.end()) safe.join(copied->second);
    if (confirmed_outside) safe.join(area.open->confirmed);
    region_exposure out = missing_beyond(*engine, *area.open->shown, safe);
    if (safe.empty())
        area.whole_loss =
            std::make_unique<std::pair<std::uint64_t, region_exposure>>(summary.hash, out);
    return out;
}

} // namespace

std::vector<region_exposure> common_exposure(driver& member,
                                             const std::optional<std::string>& archive_region,
                                             const relayed_copies& copies) {
    std::map<std::string, std::vector<std::string>> members;
    std::vector<std::string> unlinked;
    read_core(member, [&](core& c) {
        for (const listed_member& one : c.links.membership.listed().members) {
            members[one.what.region].push_back(one.what.name);
            auto known = c.links.peers.named(one.what.name);
            if (one.what.name != c.name() && !copies.of_common.contains(one.what.name) &&
                !(known && c.links.peers[*known].session))
                unlinked.push_back(one.what.name);
        }
    });
    std::vector<region_exposure> out;
    out.reserve(members.size());
    for (auto& [region, names] : members)
        out.push_back({region, std::move(names), {}, {}, unlinked});
    auto shown = area_set::view_of(member.shared_from_this());
    for (region_exposure& lost : out)
        add_missing(lost, missing_beyond(member, *shown,
                                         safe_without(member, lost, archive_region != lost.region,
                                                      {}, copies.of_common)));
    return out;
}

void add_exposure(area_set& areas, const std::string& name,
                  const std::optional<std::string>& archive_region, const relayed_copies& copies,
                  std::vector<region_exposure>& regions) {
    if (areas.is_running() && areas.view().is_stale()) areas.links().follow_member();
    for (region_exposure& lost : regions) {
        held_area* area = !areas.is_running() ? nullptr : areas.find(name);
        if (area != nullptr && !survives(areas.member_name(), lost))
            add_missing(lost,
                        exposure_of(areas, *area, lost, archive_region != lost.region, copies));
    }
}

std::optional<std::uint64_t> exposed_since(driver& member, area_set& areas, const std::string& name,
                                           const std::optional<std::string>& archive_region) {
    region_exposure lost{member.options().region, {member.options().name}, {}, {}, {}};
    const bool archive_stays = archive_region != lost.region;
    std::map<std::string, version_vector> recalled;
    read_core(member, [&](core& c) {
        bool has_other_region = false;
        bool links_with_one = false;
        for (const listed_member& one : c.links.membership.listed().members) {
            if (one.what.region == lost.region) {
                if (one.what.name != c.name()) lost.members.push_back(one.what.name);
                continue;
            }
            has_other_region = true;
            const auto peer = c.links.peers.named(one.what.name);
            links_with_one =
                links_with_one ||
                (peer && (c.links.peers[*peer].session || c.links.peers[*peer].plan.should_link));
        }
        if (has_other_region && !links_with_one) lost.members.resize(1);
        for (const auto& [peer, before] : c.links.peers.recalled()) recalled[peer] = before.has;
    });
    if (name.empty())
        return missing_beyond(member, *area_set::view_of(member.shared_from_this()),
                              safe_without(member, lost, archive_stays, {}, recalled))
            .since_ms;
    held_area* area = areas.is_running() ? areas.find(name) : nullptr;
    if (area == nullptr) return std::nullopt;
    if (areas.view().is_stale()) areas.links().follow_member();
    return exposure_of(areas, *area, lost, archive_stays, {}, false).since_ms;
}

} // namespace weft
