#include "replica/api/relayed_members.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/detours/detour_routes.hpp"

namespace weft {

std::optional<std::string> member_named(driver& area, std::string_view name_url_or_id) {
    const std::shared_ptr<driver> common = common_driver_of(area);
    if (!common || common->closed() || holds_an_area_lock(*common)) return std::nullopt;
    return common->with_core([&](core& c) { return member_named(c, name_url_or_id); });
}

std::vector<std::string> relayed_among(driver& area, std::vector<std::string> members) {
    const std::shared_ptr<driver> common = common_driver_of(area);
    if (!common || holds_an_area_lock(*common)) return {};
    auto out = common->with_open_core([&](core& c) -> result<std::vector<std::string>> {
        std::erase_if(members, [&](const std::string& name) {
            return name == c.name() || !may_be_relayed(c, name);
        });
        return std::move(members);
    });
    return std::move(out).value_or(std::vector<std::string>());
}

std::set<std::string> relayed_by_map(driver& area) {
    std::set<std::string> out;
    const std::shared_ptr<driver> common = common_driver_of(area);
    if (!common || common->closed() || holds_an_area_lock(*common)) return out;
    common->with_core([&](core& c) {
        for (const auto& [name, is_relayed] : c.links.peers.reach.distant()) {
            if (is_relayed) out.insert(name);
        }
    });
    return out;
}

void ask_members(driver& area, std::vector<std::string> members, detour_purpose purpose,
                 std::int64_t timeout_ms, const poll_callers::callback& done) {
    if (members.empty()) return done({});
    const auto asked = area.with_open_core([&](core& c) -> result<void> {
        c.relayed.polls.ask(std::move(members), purpose, area.now(),
                            area.now().after_ms(timeout_ms), done);
        return {};
    });
    if (!asked) done({});
}

poll_outcome ask_members(driver& area, std::vector<std::string> members, detour_purpose purpose,
                         std::int64_t timeout_ms) {
    if (members.empty() || holds_an_area_lock(area)) return {};
    return blocking_call<poll_outcome>(area,
                                       [&](const auto& answer) {
                                           ask_members(area, std::move(members), purpose,
                                                       timeout_ms, answer);
                                       })
        .value_or(poll_outcome());
}

} // namespace weft
