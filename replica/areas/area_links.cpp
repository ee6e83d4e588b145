#include "replica/areas/area_links.hpp"

#include "base/limits.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_expiry.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t channels_at_once = 16; // that one task of the loop opens
constexpr std::int64_t linking_ms_max = 3'000;

// Whether the area has a channel, or is about to get one.
bool is_brought(const std::string& area, area_offers& offers, const area_channels& channels) {
    return std::ranges::any_of(offers.links(), [&](const auto& e) {
        return channels.has(e.first, area) ||
               (e.second.has(area) && offers.is_coming(e.first, area));
    });
}

// On a full disk an area that is new here cannot be stored, so its channel would stay silent. A peer that
// waits for this member's changes could not tell that there are none.
bool cannot_begin(area_set& areas, held_area& area) {
    return !area.open->durable && summary_now(areas, area).hash == 0 &&
           (areas.is_disk_full() ||
            areas.member().with_core([](core& c) { return c.data.durability.disk_full(); }));
}

} // namespace

area_channels::listener area_links::channel_listener() {
    return {
        .send =
            [this](session_id to, bytes content) {
                areas_.member().links().table().send(
                    to, area_message{shared_bytes(std::move(content))});
            },
        .queued_bytes =
            [this](session_id to) {
                return !areas_.is_running() ? SIZE_MAX
                                            : areas_.member().links().table().queued_bytes(to);
            },
        .asked = [this](session_id from, const area_standing& theirs) { on_asked(from, theirs); },
        .closing = [this](const std::string& name) { return closing_of(name); },
        .ended = [this](session_id over, const channel_close& ours,
                        const channel_close& theirs) { on_ended(over, ours, theirs); },
        .line =
            [this](session_id of) {
                return !areas_.is_running() ? nullptr : areas_.member().links().table().line(of);
            }};
}

void area_links::start() {
    known_since_ = areas_.now();
    channels_ = std::make_shared<area_channels>(areas_.member().run(), channel_listener());
}

void area_links::resume_discovery() {
    if (!areas_.is_partial()) discovery_.resume(areas_.store());
    if (discovery_.is_active()) areas_.mark_in_use();
    if (areas_.in_use()) discovery_.state_features(areas_.member(), !areas_.is_partial());
}

instant area_links::due() const {
    return areas_.view().awaits() ? instant::never() : offers_.due();
}

void area_links::check_invariants() const {
    offers_.check_invariants();
    channels_->check_invariants();
    WEFT_CHECK(channels_->link_count() == offers_.links().size());
    for (const auto& [id, peer] : offers_.links())
        WEFT_CHECK(channels_->has_link(id) && (!peer.full || peer.holds.empty()));
    for (const auto& [id, numbers] : unsent_parts_)
        WEFT_CHECK(offers_.links().contains(id) && !offers_.links().at(id).named_all);
}

channel_close area_links::closing_of(const std::string& name) {
    held_area* area = areas_.find(name);
    bool idle = area != nullptr && area->open && area->open->closing;
    // An open area's hash is not known here: its core may be in a step.
    return {{name, idle ? area->summary.hash : unknown_area_hash}, idle};
}

// ---- the member's links

void area_links::follow_member() {
    struct open_link {
        area_discovery::peer peer;
        std::string url;
        bool full = false;
        link_timeouts timeouts;
    };
    areas_.follow_rules(); // before areas learn that the member's state is here
    std::map<session_id, open_link> links;
    auto circle = std::make_shared<member_circle>();
    const bool lacked_offers = areas_.view().lacks_offers();
    areas_.member().with_core([&](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open)
                links[id] = {{s.name, s.has(feature_offers), s.has(feature_is_new)},
                             s.url,
                             s.is_full(),
                             s.beats.timeouts};
        }
        *circle = areas_.view().refresh(c);
    });

    if (areas_.view().publish_offset()) {
        for (const std::string& name : areas_.open_names())
            areas_.find(name)->open->engine->with_core([&](core& c) {
                c.basics.clocks.follow_offset(areas_.view().published_offset_ms());
            });
    }

    std::vector<session_id> gone;
    bool has_lost_full = false;
    for (const auto& [id, peer] : offers_.links()) {
        if (links.contains(id)) continue;
        gone.push_back(id);
        has_lost_full = has_lost_full || peer.full;
        if (peer.full && !peer.has_caught_up) caught_up_at_ = areas_.now();
    }
    auto channels = channels_;
    for (session_id id : gone) {
        offers_.remove_link(id);
        discovery_.remove_link(id);
        unsent_parts_.erase(id);
        channels->remove_link(id);
    }
    if (areas_.is_running() && !gone.empty()) stop_expecting();
    if (areas_.is_running()) areas_.hooks().on_links_checked(gone);
    if (!areas_.is_running()) return;
    std::erase_if(links, [this](const auto& e) { return offers_.find(e.first) != nullptr; });
    for (auto& [id, one] : links) {
        channels->add_link(id, std::move(one.url), one.timeouts);
        offers_.add_link(id, one.peer.name, one.full);
        offers_.find(id)->since = areas_.now();
        offers_.find(id)->awaits_end = one.full && one.peer.is_new;
        if (one.full) note_full_link();
        if (one.full) discovery_.add_link(id, one.peer);
    }
    discovery_.forget(circle->gone);
    auto is_full = [](const auto& e) { return e.second.full; };
    discovery_.follow(areas_.view().glance());
    if (lacked_offers && !areas_.view().lacks_offers() && circle->full.size() == 1) {
        if (!discovery_.knows_giver()) discovery_.end(); // only partial members could name areas
    } else if (!areas_.is_partial() && !links.empty() &&
               std::ranges::none_of(offers_.links(), is_full) &&
               (areas_.view().published_awaits() || areas_.view().awaits())) {
        discovery_.begin_among_partial();
    }
    if (areas_.view().published_awaits() && !areas_.view().awaits()) suspect_givers(*circle);
    discovery_.forget(*circle->offered);
    circle->lacks_areas =
        discovery_.knows_giver() || (discovery_.is_active() && areas_.view().lists_full_peer());

    std::vector<held_area*> all;
    if (!links.empty()) all = areas_.all_held();
    for (const auto& [id, one] : links) {
        for (const std::string& name : areas_.open_names()) areas_.find(name)->open->linked = false;
        offer(id, all, true);
    }

    if (has_lost_full || std::ranges::any_of(links, is_full)) link_unconfirmed(areas_.all_held());

    bool has_other_holders = circle->full != areas_.circle()->full ||
                             circle->gone != areas_.circle()->gone ||
                             circle->distant != areas_.circle()->distant;
    bool has_better_clock = circle->clock != areas_.circle()->clock &&
                            (circle->clock.is_confirmed || circle->clock.is_steady);
    if (has_other_holders || has_better_clock || !all.empty())
        end_expiry_waits(areas_, !has_other_holders && !has_better_clock);
    bool awaits_changed = areas_.view().publish_awaits();
    if (discovery_.publish()) {
        awaits_changed = true;
        areas_.tick_soon();
    }
    if (*circle == *areas_.circle() && !awaits_changed &&
        lacked_offers == areas_.view().lacks_offers())
        return;
    areas_.set_circle(std::move(circle));
    for (const std::string& name : std::set(areas_.open_names())) {
        if (held_area* area = areas_.find(name); area != nullptr && area->open)
            publish_circle(*area);
    }
}

// The first state has come from partial members alone, and a dialed peer has not answered. Without a list,
// that peer may be any member that the state names, and a full one.
void area_links::suspect_givers(const member_circle& circle) {
    if (circle.has_list || circle.full.size() == 1 || discovery_.knows_giver()) return;
    for (const std::string& name : circle.counted) {
        if (!circle.full.contains(name)) discovery_.meet({.name = name});
    }
}

void area_links::tick_discovery() {
    if (discovery_.is_active() && discovery_.is_complete()) {
        discovery_.end();
        follow_member();
        if (!areas_.is_running()) return;
    }
    discovery_.check_invariants();
    if (discovery_.has_areas()) areas_.mark_in_use();
    discovery_.store(areas_.member(), areas_.store());
    if (!areas_.is_running()) return;
    discovery_.state_features(areas_.member(), areas_.in_use() && !areas_.is_partial());
    for (const auto& [id, peer] : offers_.links()) {
        if (peer.awaits_end && peer.sent_end < discovery_.own_end() && areas_.in_use() &&
            !areas_.is_partial())
            offer(id, areas_.all_held(), true);
    }
}

// A member that offered an area may be lost for good. If it returns, it offers the area again.
void area_links::stop_expecting() {
    std::vector<std::string> given_up;
    for (auto& [name, area] : areas_.held()) {
        if (!area.expected || discovery_.awaits(name) || is_brought(name, offers_, *channels_))
            continue;
        areas_.set_expected(area, false);
        given_up.push_back(name);
    }
    for (const std::string& name : given_up) {
        if (held_area* area = areas_.find(name); area != nullptr && area->open)
            publish_circle(*area);
    }
}

void area_links::publish_circle(held_area& area) {
    // An area that was opened before the member's first state goes on waiting for its own.
    if (!areas_.is_partial() && area.open->last.awaits &&
        is_brought(area.name, offers_, *channels_))
        areas_.set_expected(area, true);
    std::shared_ptr<driver> engine = area.open->engine;
    engine->with_core([&](core& c) {
        c.area->area_holders.follow(areas_.circle(), areas_.expects_state(area));
        c.level_keeper.follow(areas_.circle()->blockers);
        c.links.handshake.rules_of_peers().follow_member(areas_.circle()->other_rules);
        areas_.hooks().configure(c);
    });
    engine->happened(woken{});
}

void area_links::on_drained() {
    if (auto channels = channels_; channels && areas_.in_use()) channels->pump();
}

void area_links::on_frame(session_id over, const area_message& incoming) {
    auto keep = areas_.shared_from_this();
    if (!areas_.is_running()) return;
    if (is_part_frame(incoming.content.view))
        return areas_.hooks().on_part_frame(over, incoming.content.view);
    areas_.mark_in_use();
    if (areas_.view().is_stale() || offers_.find(over) == nullptr) follow_member();
    area_offers::peer* from = !areas_.is_running() ? nullptr : offers_.find(over);
    if (from == nullptr) return;
    auto frame = decode_area_frame(incoming.content.view);
    if (!frame) {
        return areas_.member().with_core([&](core& c) {
            c.links.session_teardown.drop(
                over, {frame.error().code, from->name + ": " + frame.error().detail}, true);
        });
    }
    auto channels = channels_;
    // Data on a channel does not count as use of the area: a peer also sends some when a third member closes
    // the area.
    if (auto* data = std::get_if<channel_data>(&*frame))
        return channels->take(over, std::move(*data));
    if (const auto* about = std::get_if<area_comparison>(&*frame)) {
        about->is_answer ? from->compared.on_answer(about->number)
                         : offers_.on_question(over, about->number);
        areas_.hooks().on_step(false); // what is pending may have changed
    }
    if (auto* opens = std::get_if<channel_open>(&*frame)) channels->take(over, *opens);
    if (auto* closes = std::get_if<channel_close>(&*frame)) channels->take(over, *closes);
    if (auto* offered = std::get_if<area_offer>(&*frame)) on_offer(over, *offered);
    if (auto* terms = std::get_if<device_terms>(&*frame)) areas_.hooks().on_terms(over, *terms);
    if (auto* parts = std::get_if<change_parts>(&*frame)) {
        areas_.joints().on_parts_reported(*parts, areas_.now());
        if (parts->unsure && !areas_.is_partial() && !from->full &&
            areas_.joints().knows_all(parts->number))
            send_parts(over, parts->number);
    }
    if (auto* gone = std::get_if<area_withdrawal>(&*frame)) {
        from->holds.erase(gone->area);
        from->offered.erase(gone->area);
    }
    areas_.tick_soon();
}

// ---- offers

// A full member is offered all areas. A partial member gets offers only from other partial members, and only
// for areas that name it as a holder. Full members offer it nothing, because it offers its areas to them.
void area_links::offer(session_id to, const std::vector<held_area*>& areas, bool last) {
    area_offers::peer& peer = *offers_.find(to);
    if (!areas_.is_partial() && !peer.full) return;
    area_offer out;
    for (held_area* area : areas) {
        if (!areas_.hooks().may_read(area->name)) continue;
        area_summary summary = summary_now(areas_, *area);
        const std::vector<std::string>& holders = summary.partial_holders;
        if (!peer.full && (!std::binary_search(holders.begin(), holders.end(), peer.name) ||
                           !peer.offered.insert(area->name).second))
            continue;
        if (summary.awaits_state || summary.only_here > 0 || area->wants_links())
            offers_.want(to, area->name);
        // Two new members that offered each other an area which both await would both wait for ever.
        if (!areas_.is_partial() &&
            (summary.hash == 0 || (summary.awaits_state && discovery_.is_active())))
            continue;
        out.areas.push_back({area->name, area->stopped ? unknown_area_hash : summary.hash});
        if (out.areas.size() == offered_areas_max) channels_->send(to, std::exchange(out, {}));
    }
    if (last && areas_.is_partial()) out.ends = offers_end::last;
    if (last && !areas_.is_partial() && peer.awaits_end && areas_.in_use())
        out.ends = peer.sent_end = discovery_.own_end();
    const bool offers = out.ends != offers_end::more || !out.areas.empty();
    const auto question =
        last && areas_.in_use() ? std::optional(peer.compared.ask_about_offers()) : std::nullopt;
    if (offers) channels_->send(to, out);
    if (question) channels_->send(to, *question);
    if (offers) areas_.tick_soon();
}

void area_links::on_offer(session_id from, const area_offer& incoming) {
    area_offers::peer& peer = *offers_.find(from);
    std::set<std::string> lacking;
    for (const auto& [name, hash] : incoming.areas) {
        if (!areas_.holds(name)) {
            channels_->send(from, area_withdrawal{name});
            continue;
        }
        if (!peer.full && peer.holds.size() < limits::areas_max) peer.holds.insert(name);
        held_area* area = areas_.find(name);
        bool has_nothing =
            area == nullptr || (!areas_.is_partial() && !area->open && area->summary.hash == 0);
        if (has_nothing && hash != 0) {
            auto added = areas_.add(name);
            if (!added) report_rate_limited(areas_, "area.refused", added.error().detail);
            if (!added) continue;
            area = *added;
            areas_.set_expected(*area, true);
        }
        if (area == nullptr) continue;
        if (area->open) area->open->linked = false;
        area_summary own = summary_now(areas_, *area);
        bool is_lacking = hash != 0 && !area->stopped && (area->expected || own.awaits_state);
        if (is_lacking && peer.full && discovery_.is_active()) {
            areas_.set_expected(*area, true);
            lacking.insert(name);
        }
        if (own.hash != hash || own.awaits_state || own.only_here > 0) offers_.want(from, name);
        if (area->wants_links()) offers_.want(from, name);
    }
    if (!peer.full) areas_.hooks().on_offer(from);
    discovery_.on_offer(from, incoming.ends, std::move(lacking));
    if (incoming.ends == offers_end::more || peer.full) return;
    peer.named_all = true;
    areas_.view().on_all_offered(peer.name);
    for (std::uint64_t number : unsent_parts_[from]) send_parts(from, number);
    unsent_parts_.erase(from);
    if (!areas_.is_partial()) strike_holder(peer, areas_.all_held());
}

// Strikes the peer as a holder of the areas that it did not offer. A replaced member may hold other areas
// than before, and acknowledgements would wait for it in vain.
void area_links::strike_holder(const area_offers::peer& peer,
                               const std::vector<held_area*>& areas) {
    std::string name = peer.name;
    std::vector<std::string> wrong;
    for (held_area* area : areas) {
        if (peer.holds.contains(area->name)) continue;
        auto names_it = [&](const std::vector<std::string>& holders) {
            return std::binary_search(holders.begin(), holders.end(), name);
        };
        auto core_names_it = [&](core& c) { return names_it(c.area->area_holders.partial()); };
        bool is_named = area->open ? area->open->engine->with_core(core_names_it)
                                   : names_it(area->summary.partial_holders);
        if (is_named) wrong.push_back(area->name);
    }
    for (const std::string& area : wrong) {
        if (auto engine = areas_.open_engine(area))
            (*engine)->with_core([&](core& c) { c.area->area_holders.strike(name); });
    }
}

// A partial member may have made its offers before the area and its list of holders were here.
void area_links::strike_holders_of(const std::string& arrived) {
    if (!areas_.is_running() || areas_.is_partial() || !areas_.engine_of(arrived)) return;
    for (const auto& [id, peer] : offers_.links()) {
        if (!peer.full && peer.named_all) strike_holder(peer, {areas_.find(arrived)});
    }
}

void area_links::on_arrived(const std::string& name) {
    discovery_.on_arrived(name);
    if (discovery_.is_active()) areas_.tick_soon();
}

void area_links::withdraw(const std::string& name) {
    for (auto& [id, peer] : offers_.links()) {
        if (peer.has(name) || peer.offered.contains(name))
            channels_->send(id, area_withdrawal{name});
        peer.holds.erase(name);
        peer.offered.erase(name);
    }
}

// ---- channels

void area_links::on_caught_up(const std::string& name) {
    for (const auto& [id, peer] : offers_.links()) offers_.caught_up(id, name);
}

// Partial members that learn of each other from the area's state offer it to each other.
void area_links::link(held_area& area, bool urgent) {
    for (auto& [id, peer] : offers_.links()) {
        if (areas_.is_partial() && !peer.full && !peer.offered.contains(area.name))
            offer(id, {&area}, false);
        if (!peer.has(area.name) || channels_->has(id, area.name)) continue;
        // Waiters call this in each tick, so a wish that no tick can grant would keep the loop busy.
        if (areas_.hooks().may_read(area.name) && offers_.want(id, area.name, urgent))
            areas_.tick_soon();
    }
    if (area.open) area.open->linked = true;
}

// A member with an equal state has no channel, and only a channel confirms.
void area_links::link_unconfirmed(const std::vector<held_area*>& areas) {
    for (const held_area* area : areas) {
        if (!lacks_confirmation(areas_, *area)) continue;
        for (const auto& [id, peer] : offers_.links()) {
            if (peer.full && !channels_->has(id, area->name) && offers_.want(id, area->name))
                areas_.tick_soon();
        }
    }
}

bool area_links::is_held_at(session_id peer, const std::string& name) {
    const area_offers::peer* found = offers_.find(peer);
    return found != nullptr && found->has(name);
}

void area_links::link_now(const std::string& name) {
    if (held_area* area = areas_.find(name)) link(*area, true);
}

// A member that awaits its own first state links no area: it cannot tell yet what its cluster has.
void area_links::open_channels() {
    if (areas_.view().awaits()) return tick_comparisons();
    for (std::size_t opened = 0; areas_.is_running(); ++opened) {
        if (opened == channels_at_once) return areas_.tick_soon();
        auto chosen = offers_.next(areas_.now());
        if (!chosen) return tick_comparisons();
        held_area* area = areas_.find(chosen->area);
        bool opens = area != nullptr && areas_.hooks().may_read(area->name) &&
                     !channels_->has(chosen->over, chosen->area) && areas_.open_area(*area) &&
                     offers_.find(chosen->over) != nullptr;
        if (opens) {
            open_channel(chosen->over, *area);
        } else if (area != nullptr && area->open && !area->open->last.caught_up) {
            area->open->catching_up = true; // the peer was first to open it
        } else {
            offers_.caught_up(chosen->over, chosen->area);
        }
    }
}

void area_links::on_asked(session_id from, const area_standing& theirs) {
    area_offers::peer& peer = *offers_.find(from);
    if (!areas_.holds(theirs.area)) return channels_->send(from, area_withdrawal{theirs.area});
    if (!peer.full && peer.holds.size() < limits::areas_max &&
        peer.holds.insert(theirs.area).second)
        areas_.hooks().on_offer(from);
    if (areas_.view().awaits()) return;
    bool is_new = areas_.find(theirs.area) == nullptr;
    auto area = areas_.add(theirs.area);
    if (!area) return report_rate_limited(areas_, "area.refused", area.error().detail);
    if (is_new) areas_.set_expected(**area, theirs.hash != 0);
    if (areas_.open_area(**area) && offers_.find(from) != nullptr) open_channel(from, **area);
}

// A member that is releasing an area takes nothing more from partial members, because the full members could
// lack it.
void area_links::open_channel(session_id over, held_area& area) {
    held_area::in_memory& open = *area.open;
    if (open.closing || cannot_begin(areas_, area) ||
        (ties_of(*open.engine).releasing && !offers_.find(over)->full)) {
        offers_.caught_up(over, area.name);
        return offers_.want_again(over, area.name, areas_.now());
    }
    auto channel = channels_->open(over, {area.name, summary_now(areas_, area).hash});
    open.catching_up = true;
    const area_offers::peer& peer = *offers_.find(over);
    open.engine->with_core(
        [&](core& c) { c.links.presence_channel.expect(peer.name, peer.since); });
    adopt_channel(area.name, std::move(channel));
}

void area_links::adopt_channel(const std::string& name, std::unique_ptr<weft::link> channel,
                               std::shared_ptr<device_account> device,
                               std::shared_ptr<const detour_up> detour) {
    held_area::in_memory& open = *areas_.find(name)->open;
    ++open.channels_to_come;
    auto adopt = [weak = open.engine->weak_from_this(), device = std::move(device),
                  detour = std::move(detour),
                  fresh = std::make_shared<std::unique_ptr<weft::link>>(std::move(channel))](
                     const result<void>& synced) {
        auto engine = weak.lock();
        if (!synced || !engine || engine->closed()) return;
        held_area::in_memory& still = *ties_of(*engine).held->open;
        still.durable = true;
        --still.channels_to_come;
        engine->links().adopt(std::move(*fresh), std::nullopt, device, detour);
    };
    if (open.durable) return areas_.member().run().post([adopt] { adopt({}); });
    areas_.store().sync_later(adopt);
}

// A side that closes an idle area says its hash, and the other side opens a new channel if it has more. Any
// other end is followed by a new channel: cores close links to say Hello again.
void area_links::on_ended(session_id over, const channel_close& ours, const channel_close& theirs) {
    const std::string& name = theirs.of.area;
    if (!areas_.is_running()) return;
    offers_.caught_up(over, name);
    held_area* area = areas_.find(name);
    if (area == nullptr || area->stopped) return;
    if (area->open) area->open->linked = false;
    if (!ours.idle && !theirs.idle) return offers_.want_again(over, name, areas_.now());
    std::uint64_t shared = theirs.idle ? theirs.of.hash : ours.of.hash;
    if (summary_now(areas_, *area).hash != shared || area->wants_links()) offers_.want(over, name);
    link_unconfirmed({area});
}

bool area_links::is_linked(held_area& area) {
    if (!area.open) return true;
    link(area, true);
    return area.open->engine->with_core([&](core& c) {
        return std::all_of(offers_.links().begin(), offers_.links().end(), [&](const auto& e) {
            auto entry = c.links.peers.named(e.second.name);
            return !e.second.has(area.name) || (entry && c.links.peers[*entry].session);
        });
    });
}

void area_links::when_linked(const std::string& name, std::function<void()> then) {
    auto kept = areas_.open(name);
    if (!kept) return then();
    link_now(name);
    areas_.wait(
        {[this, name] { return areas_.find(name) == nullptr || is_linked(*areas_.find(name)); },
         areas_.now().after_ms(linking_ms_max),
         [kept = *kept, then = std::move(then)](bool) { then(); }});
}

// ---- changes in several areas

void area_links::sends(driver& engine, session_id to, const runs_message& runs) {
    for (const shared_bytes& run : runs.runs) {
        if (!is_of_format_3(run.view) || !areas_.is_running()) continue;
        auto header = read_run_header(run.view);
        if (!header || !header->joint) continue;
        std::string peer = engine.with_core([to](core& c) {
            const session* s = c.links.sessions.find(to);
            return s == nullptr ? std::string() : s->name;
        });
        areas_.mark_in_use();
        // In a later task, because the change may not be in `joints_` yet.
        areas_.member().run().post(
            [this, keep = areas_.shared_from_this(), peer, number = header->joint->number] {
                if (areas_.is_running() && areas_.view().is_stale()) follow_member();
                if (areas_.is_running()) areas_.joints().before_record();
                for (const auto& [id, one] : offers_.links()) {
                    if (areas_.is_running() && one.name == peer) send_parts(id, number);
                }
            });
    }
}

bool area_links::ask_for_parts(std::uint64_t number) {
    bool asked = false;
    for (const auto& [id, peer] : offers_.links()) {
        if (peer.full) channels_->send(id, change_parts{number, {}, true});
        asked = asked || peer.full;
    }
    return asked;
}

void area_links::send_parts(session_id to, std::uint64_t number) {
    const area_offers::peer& peer = *offers_.find(to);
    if (!peer.named_all) {
        std::vector<std::uint64_t>& later = unsent_parts_[to];
        if (later.size() < limits::joint_changes_kept) later.push_back(number);
        return;
    }
    change_parts out{number, areas_.joints().parts_of(number),
                     areas_.is_partial() && !areas_.joints().knows_all(number)};
    std::size_t known = out.parts.size();
    std::erase_if(out.parts, [&](const part_place& one) { return !peer.has(one.area); });
    // A partial member hears late, or never, which areas another one has taken.
    if (areas_.is_partial() && !peer.full && out.parts.size() < known) out.unsure = true;
    channels_->send(to, out);
}

} // namespace weft
