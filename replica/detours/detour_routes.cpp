#include "replica/detours/detour_routes.hpp"

#include "replica/core.hpp"
#include "topology/relay_ways.hpp"

#include <algorithm>

namespace weft {
namespace {

bool can_relay(const session& s) { return s.open && s.is_full() && s.has(feature_detours); }

relay_kind kind_as_relay(const core& c, std::string_view name) {
    const listed_member* one = c.links.membership.listed().find(name);
    if (one == nullptr) { // only of a neighbour is it known; the member before any other refuses
        const session* link = link_with(c, std::string(name));
        return link != nullptr && !link->is_full() ? relay_kind::none : relay_kind::free;
    }
    if (one->what.partial) return relay_kind::none;
    return one->what.metered ? relay_kind::metered : relay_kind::free;
}

// The map travels in batches, so a member's changes can be here before the way to it is.
bool may_be_mapped_soon(const core& c, const std::string& member) {
    constexpr std::int64_t map_delay_ms = 8 * limits::map_batch_ms;
    const member_reach::known_member* known = c.links.peers.reach.find(member);
    if (known == nullptr) return c.links.membership.listed().find(member) != nullptr;
    return !known->is_reached && !known->stopped && known->away_from != instant::never() &&
           c.basics.step.now < known->away_from.after_ms(map_delay_ms - limits::away_ms);
}

// For the same reason the last way to a member that is away is worth a try, if it is free.
const session* former_relay_to(const core& c, const std::string& member) {
    const member_reach::known_member* known = c.links.peers.reach.find(member);
    const session* s =
        known != nullptr && !known->is_reached ? link_with(c, known->way.via) : nullptr;
    return s != nullptr && !c.links.sessions.is_metered(*s) ? s : nullptr;
}

error why_no_relay(const core& c, const std::string& member) {
    const member_reach& reach = c.links.peers.reach;
    if (may_be_mapped_soon(c, member)) return {errc::link_lost, no_way_to(member).detail};
    const auto way = reach.alive().find(member);
    const auto& listed = c.links.membership.listed().members;
    if (way == reach.alive().end() || link_with(c, way->second) == nullptr ||
        std::ranges::none_of(listed, [](const listed_member& one) { return one.what.partial; }))
        return no_way_to(member);
    return {errc::unreachable, "no way through full members leads to '" + member + "'"};
}

} // namespace

std::optional<std::string> member_named(const core& common, std::string_view name_url_or_id) {
    const peers& all = common.links.peers;
    if (const auto id = all.find(name_url_or_id)) {
        const std::string& name = all[*id].joins ? all[*id].dialing.led_to : all[*id].name;
        if (!name.empty()) return name;
    }
    std::string name(name_url_or_id);
    if (name.empty() || common.basics.options.is_device()) return std::nullopt;
    const catalogue& list = common.links.membership.listed();
    if (list.find(name) == nullptr) {
        for (const listed_member& one : list.members) {
            if (one.is_at(name_url_or_id)) name = one.what.name;
        }
        for (const auto& [id, known] : common.data.history.origins()) {
            if (to_string(id) == name_url_or_id) name = known.who.member;
        }
    }
    const bool is_known = list.find(name) != nullptr || all.reach.alive().contains(name);
    return is_known && name != common.name() ? std::optional(name) : std::nullopt;
}

const session* link_with(const core& common, const std::string& member) {
    const auto found = std::ranges::find_if(common.links.sessions, [&](const auto& e) {
        return e.second.open && e.second.name == member;
    });
    return found == common.links.sessions.end() ? nullptr : &found->second;
}

bool may_be_relayed(const core& common, const std::string& member) {
    const member_reach& reach = common.links.peers.reach;
    if (common.basics.options.is_device() || link_with(common, member) != nullptr) return false;
    if (std::ranges::none_of(common.links.sessions,
                             [](const auto& e) { return can_relay(e.second); }))
        return false;
    return reach.alive().contains(member) || !reach.is_complete() ||
           !common.common->map_exchange.wants_records() || may_be_mapped_soon(common, member) ||
           former_relay_to(common, member) != nullptr;
}

result<void> check_unpaused(const core& common, const std::string& member) {
    const auto peer = common.links.peers.named(member);
    if (!peer || !common.links.peers[*peer].paused) return {};
    return fail(errc::unreachable,
                "replication with '" + member + "' is paused at '" + common.name() + "'");
}

const session* detour_routes::relay_to(const core& common, const std::string& member,
                                       const neighbour_link* came_by) {
    auto leads_on = [&](const session& s) {
        return can_relay(s) && (came_by == nullptr || s.name != came_by->name);
    };
    const map_exchange& map = common.common->map_exchange;
    if (map.wants_records()) {
        // Blocked links count, too: a reset has to pass the link that its fork has blocked.
        if (std::exchange(revision_, map.revision()) != revision_)
            first_ =
                first_relays(common.name(), map.map().links(way_over::any_links),
                             [&](std::string_view name) { return kind_as_relay(common, name); });
        const auto first = first_.find(member);
        const session* s = first == first_.end() ? former_relay_to(common, member)
                                                 : link_with(common, first->second);
        return s != nullptr && leads_on(*s) ? s : nullptr;
    }
    // A member without a map leaves the choice to a neighbour. They all reach each other, or it had one.
    const session* out = nullptr;
    for (const auto& [id, s] : common.links.sessions) {
        if (leads_on(s) && (out == nullptr || out->has(feature_metered))) out = &s;
    }
    return out;
}

result<neighbour_link> detour_routes::next(const core& common, const detour_open& asked,
                                           const neighbour_link* came_by) {
    const bool is_call = asked.purpose == detour_purpose::call;
    const session* over = link_with(common, asked.to);
    if (came_by == nullptr) {
        if (auto free = check_unpaused(common, asked.to); !free) return fail(free.error());
        // Without a list, a partial member may know another one only by its changes.
        const auto is_known = [&] {
            return member_named(common, asked.to) == asked.to ||
                   std::ranges::contains(common.links.expiry.distant_members(), asked.to);
        };
        if (over == nullptr && (!is_known() || (!is_call && !may_be_relayed(common, asked.to))))
            return fail(no_way_to(asked.to));
    } else if (common.basics.options.is_partial()) {
        return fail(errc::unreachable,
                    "'" + common.name() + "' is a partial member, and relays no sessions");
    }
    if (over == nullptr) over = relay_to(common, asked.to, came_by);
    if (over == nullptr) return fail(why_no_relay(common, asked.to));
    if (!over->has(feature_detours))
        return fail(errc::unreachable, "a device has no sessions through relays");
    if (!is_call && common.links.sessions.is_metered(*over)) {
        return fail(errc::unreachable,
                    "the link between '" + common.name() + "' and '" + over->name + "' is metered");
    }
    return neighbour_link{over->id, over->name};
}

} // namespace weft
