// replica::exposure.
#include "replica/api/member_loop.hpp"
#include "replica/api/relayed_members.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_exposure.hpp"
#include "replica/member/local_member.hpp"

#include <algorithm>

namespace weft {
namespace {

using names_by_area = std::map<std::string, std::vector<std::string>>;

// Notes the areas of which the peer has an equal copy, and adds the peer to `unequal` for its others.
void survey_copies(driver& common, const std::string& peer, session_id detour, instant until,
                   relayed_copies& found, names_by_area& unequal) {
    using surveyed = std::vector<surveyed_area>;
    const auto all = blocking_call<surveyed>(common, [&](auto answer) {
        common.post_while_open<surveyed>(
            std::move(answer), [&](const auto& self, const auto& done) {
                local_member_of(*self).detours().survey(detour, until, done);
            });
    });
    if (!all) return;
    for (const surveyed_area& one : *all) {
        if (one.is_equal()) {
            found.equal_areas.insert(one.name);
        } else if (one.ours != 0 && one.theirs != 0) {
            unequal[one.name].push_back(peer);
        }
    }
}

void ask_about_area(driver& common, const std::string& area, std::vector<std::string> holders,
                    instant until, relayed_copies& found) {
    const auto engine = on_loop_of<std::shared_ptr<driver>>(
        common, [&](area_set& all) { return all.open_engine(area); });
    if (!engine) return;
    const poll_outcome asked = ask_members(**engine, std::move(holders), detour_purpose::background,
                                           until.ms_since(common.now()));
    for (const auto& [name, given] : asked.answers) {
        if (given) found.of_areas[area].join(given->durable);
    }
}

// What is not found out in time counts as missing.
relayed_copies find_relayed_copies(driver& common, const std::vector<std::string>& areas) {
    std::vector<std::string> others;
    std::set<std::string> outside;
    common.with_core([&](core& c) {
        const catalogue& list = c.links.membership.listed();
        const listed_member* self = list.find(c.name());
        for (const listed_member& one : list.members) {
            others.push_back(one.what.name);
            if (self != nullptr && one.what.region != self->what.region)
                outside.insert(one.what.name);
        }
    });
    const poll_outcome asked =
        ask_members(common, relayed_among(common, std::move(others)), detour_purpose::background,
                    limits::detour_report_ms_max);
    relayed_copies out;
    if (asked.answers.empty() || common.closed()) return out;
    const instant until = common.now().after_ms(limits::detour_report_ms_max);
    auto is_equal = [&](const std::string& area) { return out.equal_areas.contains(area); };
    names_by_area unequal;
    for (const auto& [name, given] : asked.answers) {
        if (!given) continue;
        out.of_common[name] = given->durable;
        if (outside.contains(name) && common.now() < until && !std::ranges::all_of(areas, is_equal))
            survey_copies(common, name, given->session, until, out, unequal);
    }
    for (auto& [area, holders] : unequal) {
        if (!is_equal(area) && common.now() < until)
            ask_about_area(common, area, std::move(holders), until, out);
    }
    return out;
}

} // namespace

// Each area has a task of its own, so that many areas do not stall the loop.
result<std::vector<region_exposure>>
replica::exposure(const std::optional<std::string>& archive_region) const {
    std::shared_ptr<driver> common = member();
    if (holds_an_area_lock(*common)) return common_exposure(*common, archive_region, {});
    auto names =
        on_loop_of<std::vector<std::string>>(*common, [](area_set& all) { return all.names(); });
    if (!names) return fail(names.error());
    const relayed_copies copies = find_relayed_copies(*common, *names);
    auto out = on_loop_of<std::vector<region_exposure>>(
        *common, [&](area_set&) { return common_exposure(*common, archive_region, copies); });
    if (!out) return out;
    for (const std::string& name : *names) {
        auto added = on_loop_of<void>(*common, [&](area_set& all) {
            add_exposure(all, name, archive_region, copies, *out);
            return result<void>{};
        });
        if (!added) return fail(added.error());
    }
    return out;
}

} // namespace weft
