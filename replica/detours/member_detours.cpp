#include "replica/detours/member_detours.hpp"

#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/links/stopped_area.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

struct session_facts {
    std::string name;
    bool is_detour = false;
    bool is_full = false;
};

// Nothing unless the session is open.
std::optional<session_facts> facts_of(driver& member, session_id id) {
    return member.on_loop([&]() -> std::optional<session_facts> {
        const session* s = member.unlocked_core().links.sessions.find(id);
        if (s == nullptr || !s->open) return std::nullopt;
        return session_facts{s->name, s->detour.has_value(), s->is_full()};
    });
}

error not_held_at(const std::string& member, const std::string& area) {
    return {errc::not_held, "'" + member + "' does not hold area '" + area + "'"};
}

// With `partial_peer`, only the areas that name it as a holder.
area_hashes hashes_to_ask(area_set& areas, const std::string* partial_peer) {
    area_hashes out;
    for (held_area* area : areas.all_held()) {
        const area_summary now = summary_now(areas, *area);
        if (partial_peer == nullptr ||
            std::ranges::binary_search(now.partial_holders, *partial_peer))
            out[area->name] = area->stopped ? unknown_area_hash : now.hash;
    }
    return out;
}

// The asker may take an equal hash for a copy on this disk.
area_hashes hashes_to_answer(area_set& areas) {
    area_hashes out = hashes_to_ask(areas, nullptr);
    for (const std::string& name : areas.open_names()) {
        if (!areas.engine_of(name)->with_core(
                [](core& c) { return c.data.durability.durable().covers(c.applied()); }))
            out[name] = unknown_area_hash;
    }
    return out;
}

} // namespace

void member_detours::start() {
    driver& member = areas_.member();
    if (!member.options().is_device())
        router_.emplace(member.options().name, member.run(), static_cast<surroundings&>(*this));
}

void member_detours::check_invariants() const {
    WEFT_CHECK(!router_ || areas_.is_running());
    if (router_) router_->check_invariants();
}

// ---- what the drivers say

// In a later task, because the cores of areas may have to hear of new links first.
void member_detours::open(driver& engine, const detour_end& with) {
    engine.run().post([this, weak = engine.weak_from_this(), with] {
        const std::shared_ptr<driver> asker = weak.lock(); // its host keeps this object alive
        if (!asker || asker->closed()) return;
        if (auto begun = begin(*asker, with); !begun && !asker->closed()) {
            asker->with_core([&](core& c) {
                c.links.detours.on_refused_here(with, begun.error(), asker->now());
            });
        }
    });
}

result<void> member_detours::begin(driver& engine, const detour_end& with) {
    const std::string& area = engine.area();
    if (router_ && !area.empty() && areas_.view().is_stale()) areas_.links().follow_member();
    if (!router_ || engine.closed()) return fail(errc::closed, "the replica is closed");
    const auto linked = areas_.member().with_core([&](core& c) {
        const session* s = link_with(c, with.member);
        return s != nullptr ? std::optional(s->id) : std::nullopt;
    });
    // A neighbour gets a channel. But channels open on metered links as well, so work in the background
    // takes a detour without a relay.
    if (!linked || (!area.empty() && with.purpose != detour_purpose::call))
        return router_->open(with, area);
    if (area.empty()) return fail(errc::closed, "it is linked now");
    if (auto held = check_held({*linked, with.member}, area); !held) return held;
    areas_.links().link_now(area);
    return fail(errc::unreachable, "its link has no channel for area '" + area + "'");
}

void member_detours::on_message(session_id over, const detour_message& incoming) {
    const auto keep = areas_.shared_from_this();
    const auto from = router_ ? facts_of(areas_.member(), over) : std::nullopt;
    if (!from) return;
    auto frame = decode_detour_frame(incoming.content.view);
    if (!frame) {
        return areas_.member().with_core(
            [&](core& c) { c.links.session_teardown.drop(over, frame.error(), true); });
    }
    if (from->is_detour) return on_survey_frame(over, std::move(*frame));
    if (auto* asked = std::get_if<detour_open>(&frame->what)) {
        if (!from->is_full) asked->relays = 0; // it is no relay, so it speaks only for itself
        prepare(*asked);
    }
    if (router_) router_->on_frame({over, from->name}, *frame);
}

// Either call may close the member, so they come before the router's turn.
void member_detours::prepare(const detour_open& asked) {
    if (asked.area.empty()) return;
    if (areas_.view().is_stale()) areas_.links().follow_member();
    if (asked.to == areas_.member_name() && !areas_.view().awaits() &&
        areas_.may_open_now(asked.area))
        (void)areas_.open_area(asked.area); // `admit` says why not
}

void member_detours::on_links_changed() {
    if (size() == 0) return;
    std::set<session_id> linked;
    areas_.member().on_loop([&] {
        for (const auto& [id, s] : areas_.member().unlocked_core().links.sessions)
            linked.insert(id);
    });
    router_->keep_only([&](session_id id) { return linked.contains(id); });
}

// ---- what the router asks

void member_detours::send(session_id over, const detour_frame& frame, bool is_urgent) {
    areas_.member().links().table().send(
        over, detour_message{shared_bytes(encode_detour_frame(frame)), is_urgent});
}

result<neighbour_link> member_detours::route(const detour_open& asked,
                                             const neighbour_link* came_by) {
    auto out = areas_.member().with_core([&](core& c) { return routes_.next(c, asked, came_by); });
    if (!out || out->name != asked.to || asked.area.empty()) return out;
    return check_held(*out, asked.area).map([&] { return *out; });
}

// A partial member does not even hear the name of an area that it lacks.
result<void> member_detours::check_held(const neighbour_link& at, const std::string& area) {
    const auto peer = areas_.links().peers().find(at.id);
    const bool is_known = peer != areas_.links().peers().end();
    if (is_known && peer->second.has(area)) return {};
    if (is_known && peer->second.named_all) return fail(not_held_at(at.name, area));
    return fail(errc::link_lost, "'" + at.name + "' has not said yet which areas it holds");
}

result<void> member_detours::admit(const detour_open& asked) {
    auto free = areas_.member().with_core([&](core& c) { return check_unpaused(c, asked.from); });
    if (!free || asked.area.empty()) return free;
    if (!areas_.holds(asked.area)) return fail(not_held_at(asked.to, asked.area));
    const held_area* area = areas_.find(asked.area);
    if (area != nullptr && area->stopped) return fail(stopped_at(asked.to, area->stopped->detail));
    if (area != nullptr && area->open && !area->open->closing) return {};
    return fail(errc::link_lost, "'" + asked.to + "' cannot open area '" + asked.area + "' now");
}

void member_detours::adopt(const std::string& area, detour_up up, std::unique_ptr<link> end) {
    auto detour = std::make_shared<const detour_up>(std::move(up));
    if (!area.empty()) return areas_.links().adopt_channel(area, std::move(end), {}, detour);
    areas_.member().run().post([weak = areas_.member().weak_from_this(), detour,
                                fresh = std::make_shared<std::unique_ptr<link>>(std::move(end))] {
        if (auto member = weak.lock(); member && !member->closed())
            member->links().adopt(std::move(*fresh), std::nullopt, {}, detour);
    });
}

// ---- surveys

void member_detours::survey(session_id detour, instant until, survey_callback done) {
    const error broken{errc::link_lost, "the way to that peer broke"};
    const auto peer = router_ ? facts_of(areas_.member(), detour) : std::nullopt;
    if (!peer || !peer->is_detour) return done(fail(broken));
    const survey_sides sides{!areas_.is_partial(), peer->is_full};
    area_hashes ours =
        hashes_to_ask(areas_, sides.is_asker_full || sides.is_peer_full ? nullptr : &peer->name);
    const std::pair key(detour, ++last_survey_);
    surveys_.emplace(key, std::nullopt);
    send(detour, {key.second, question_about(ours, sides)}, false);
    areas_.wait(
        {[this, key] { return surveys_.at(key) || !facts_of(areas_.member(), key.first); }, until,
         [this, key, sides, broken, ours = std::move(ours), done = std::move(done)](bool in_time) {
             const auto given = surveys_.extract(key);
             if (given.mapped()) return done(read_survey(*given.mapped(), ours, sides));
             done(fail(in_time
                           ? broken
                           : error{errc::timed_out, "the peer did not list its areas in time"}));
         }});
}

void member_detours::on_survey_frame(session_id detour, detour_frame frame) {
    if (const auto* asked = std::get_if<survey_question>(&frame.what))
        return send(detour, {frame.number, answer_to(*asked, hashes_to_answer(areas_))}, false);
    const auto waiting = surveys_.find({detour, frame.number});
    auto* given = std::get_if<survey_answer>(&frame.what);
    if (waiting == surveys_.end() || given == nullptr) return;
    waiting->second = std::move(*given);
    areas_.tick_soon();
}

} // namespace weft
