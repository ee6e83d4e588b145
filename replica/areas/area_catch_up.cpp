// How area_links knows that a peer has nothing more in any area.
#include "replica/areas/area_links.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

// Cores close a channel to say Hello again. One that keeps failing is of an area that has stopped.
bool is_reopening(session_id /*over*/, const std::string& /*area*/, unsigned failures) {
    return failures <= 2;
}

template <class Test>
bool has_session(driver& area, const std::string& peer, Test holds) {
    return area.with_core([&](core& c) {
        return std::ranges::any_of(c.links.sessions, [&](const auto& e) {
            return e.second.open && e.second.name == peer && holds(e.second);
        });
    });
}

} // namespace

bool area_links::is_compared(session_id id) const {
    const area_offers::peer& peer = offers_.links().at(id);
    return peer.named_all && peer.compared.is_done();
}

bool area_links::awaits_first_offers(const std::string& peer) {
    return !areas_.in_use() && has_session(areas_.member(), peer, [](const session& s) {
        return s.is_partial() || s.has(feature_offers);
    });
}

// Only the channels of this link count, so a slow or hung third member holds nothing up.
bool area_links::have_channels_reached(session_id id, channel_stage stage) const {
    const area_offers::peer& peer = offers_.links().at(id);
    auto has_channel = [&](const std::string& name) { return channels_->has(id, name); };
    if (!peer.named_all || offers_.has_unopened(id, is_reopening) ||
        !std::ranges::all_of(offers_.coming(id), has_channel))
        return false;
    return std::ranges::all_of(areas_.open_names(), [&](const std::string& name) {
        const held_area::in_memory& open = *areas_.find(name)->open;
        if (!has_channel(name)) return true;
        return open.channels_to_come == 0 &&
               (open.last.caught_up ||
                has_session(*open.engine, peer.name, [stage](const session& s) {
                    return stage == channel_stage::open || s.caught_up || s.blocked;
                }));
    });
}

void area_links::tick_comparisons() {
    for (auto& [id, peer] : offers_.links()) {
        if (!peer.full || peer.has_caught_up || !is_compared(id) ||
            !have_channels_reached(id, channel_stage::caught_up))
            continue;
        peer.has_caught_up = true;
        caught_up_at_ = areas_.now();
    }
    const auto channels = channels_;
    for (const auto& [id, given] : offers_.take_answers(is_reopening)) channels->send(id, given);
}

void area_links::note_full_link() {
    constexpr std::size_t remembered_max = 256;
    full_links_.push_back(areas_.now());
    if (full_links_.size() <= remembered_max) return;
    known_since_ = full_links_.front();
    full_links_.pop_front();
}

std::optional<std::pair<instant, instant>> area_links::catching_up_after(instant since) const {
    const auto first = std::ranges::upper_bound(full_links_, since);
    if (first == full_links_.end()) return std::nullopt;
    const bool goes_on = std::ranges::any_of(offers_.links(), [&](const auto& e) {
        return e.second.full && !e.second.has_caught_up && e.second.since > since;
    });
    return std::pair(since < known_since_ ? since : *first, goes_on ? areas_.now() : caught_up_at_);
}

// First every area that differs gets its channel. Then each channel is asked as a link is. Only the direction
// that the caller waits for counts, because a peer with a full disk still gives.
void area_links::when_peer(const std::string& peer, peer_wait what, instant until, area_answer done,
                           const std::function<void()>& unlinked) {
    if (unlinked && areas_.is_running() &&
        !has_session(areas_.member(), peer, [](const session&) { return true; }))
        return unlinked();
    if (!areas_.is_running() || !(areas_.in_use() || awaits_first_offers(peer))) return done({});
    for (const std::string& name : std::set(areas_.open_names())) {
        if (auto engine = areas_.engine_of(name); engine && engine->has_unlogged())
            engine->happened(woken{});
    }
    auto link_of = [this, peer]() -> std::optional<session_id> {
        for (const auto& [id, one] : offers_.links()) {
            if (one.name == peer) return id;
        }
        return std::nullopt;
    };
    if (areas_.view().is_stale()) follow_member();
    if (!areas_.is_running()) return done({});
    // The peer may have written in an area that has no channel yet. A later link compares all anew.
    const std::optional<session_id> asked =
        what == peer_wait::until_it_gave_all ? link_of() : std::nullopt;
    const area_comparison question =
        asked ? offers_.find(*asked)->compared.ask() : area_comparison{};
    if (asked) channels_->send(*asked, question);
    auto have_caught_up = [this, link_of, asked, unlinked, number = question.number] {
        const auto id = link_of();
        if (!id && unlinked) return true;
        return id && have_channels_reached(*id, channel_stage::open) &&
               offers_.find(*id)->compared.is_done(id == asked ? number : 0);
    };
    auto ask_channels = [this, link_of, peer, what, until, unlinked,
                         done = std::move(done)](bool in_time) {
        if (!areas_.is_running()) return done(fail(errc::closed, "the replica is closed"));
        if (!in_time)
            return done(fail(errc::timed_out, "the peer's areas did not catch up in time"));
        if (!link_of() && unlinked) return unlinked();
        auto outcome = std::shared_ptr<result<void>>(new result<void>, [done](result<void>* first) {
            done(*std::unique_ptr<result<void>>(first));
        });
        auto id = link_of();
        for (const std::string& name : areas_.open_names()) {
            if (!id || !channels_->has(*id, name)) continue;
            areas_.find(name)->open->engine->with_core([&](core& c) {
                auto entry = c.links.peers.named(peer);
                if (!entry || !c.links.peers[*entry].session) return;
                c.wait_for_peer(
                    {entry}, what, areas_.now(), until, [outcome, name](const result<void>& one) {
                        if (one || !*outcome) return;
                        *outcome =
                            fail(one.error().code, "area '" + name + "': " + one.error().detail);
                    });
            });
        }
    };
    areas_.wait({have_caught_up, until, std::move(ask_channels)});
}

} // namespace weft
