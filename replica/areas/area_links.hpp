#pragma once
#include "replica/areas/area_channels.hpp"
#include "replica/areas/area_offers.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/areas/stored_discovery.hpp"
#include "replica/types/peer_progress.hpp"
#include "transport/message.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace weft {

struct detour_up;
struct device_account;
struct member_circle;

// Owns what linked members have offered, and the channels of areas in their links. Decides which area needs a
// channel: one whose hash differs from a peer's, or that lacks a confirmation.
//
//   threads     loop thread only
//   invariants  offers and channels know the same links. Parts wait only for a peer that is still offering
class area_links {
public:
    explicit area_links(area_set& areas) : areas_(areas) {}

    void start();
    // Goes on with a search for the cluster's areas that the last run has not finished.
    void resume_discovery();
    void stop() { channels_.reset(); }

    [[nodiscard]] const std::map<session_id, area_offers::peer>& peers() const {
        return offers_.links();
    }
    [[nodiscard]] const area_offers& offers() const { return offers_; }
    [[nodiscard]] const stored_discovery& discovery() const { return discovery_; }
    [[nodiscard]] bool has_channel(session_id over, const std::string& name) const {
        return channels_->has(over, name);
    }
    // Whether the peer on that link is known to hold the area.
    [[nodiscard]] bool is_held_at(session_id peer, const std::string& name);

    // ---- the member's links

    // Reads the links and members of the common area, and passes changes on to the open areas.
    void follow_member();
    void publish_circle(held_area& area);
    void on_frame(session_id over, const area_message& incoming);
    void on_drained();
    // When the next two have work, if nothing else happens.
    [[nodiscard]] instant due() const;
    void tick_discovery();
    void open_channels();

    // ---- offers

    void offer(session_id to, const std::vector<held_area*>& areas, bool last);
    void withdraw(const std::string& name);
    // The first state of an expected area is here.
    void on_arrived(const std::string& name);
    void strike_holders_of(const std::string& arrived);

    // ---- channels

    void link(held_area& area, bool urgent);
    // Opens the area's channels before those of other areas.
    void link_now(const std::string& name);
    void link_unconfirmed(const std::vector<held_area*>& areas);
    void on_caught_up(const std::string& name);
    // Gives the channel to the open area, once the area's files are durable. The rest is as in link_up.
    void adopt_channel(const std::string& name, std::unique_ptr<weft::link> channel,
                       std::shared_ptr<device_account> device = {},
                       std::shared_ptr<const detour_up> detour = {});
    // What this member says when it closes a channel of that area.
    [[nodiscard]] channel_close closing_of(const std::string& name);
    // Calls `then` once the area has a session with each linked member that holds it, or a little later.
    void when_linked(const std::string& name, std::function<void()> then);

    // ---- whether a peer has more: area_catch_up.cpp

    // As replica::when_peer, for all areas that the peer holds. If there is no link, or it ends, `unlinked`
    // is called in place of `done`. Without `unlinked` the call waits for the next link.
    void when_peer(const std::string& peer, peer_wait what, instant until, area_answer done,
                   const std::function<void()>& unlinked = {});
    // Whether each area that differed when that link began has its channel, or is known to need one.
    [[nodiscard]] bool is_compared(session_id id) const;
    // Whether that linked member has announced areas, and none has come yet.
    [[nodiscard]] bool awaits_first_offers(const std::string& peer);
    // The time in which links with full members that began after `since` brought what was older than they.
    // Nothing if this process has had no such link.
    [[nodiscard]] std::optional<std::pair<instant, instant>> catching_up_after(instant since) const;
    // Earlier links are forgotten.
    [[nodiscard]] instant known_since() const { return known_since_; }

    // ---- changes in several areas

    void sends(driver& engine, session_id to, const runs_message& runs);
    // Asks the linked full members which parts of that change this member holds. False if there is none.
    bool ask_for_parts(std::uint64_t number);

    void check_invariants() const;

private:
    [[nodiscard]] area_channels::listener channel_listener();
    void suspect_givers(const member_circle& circle);
    void stop_expecting();
    void on_offer(session_id from, const area_offer& incoming);
    void strike_holder(const area_offers::peer& peer, const std::vector<held_area*>& areas);
    void on_asked(session_id from, const area_standing& theirs);
    void on_ended(session_id over, const channel_close& ours, const channel_close& theirs);
    void open_channel(session_id over, held_area& area);
    void send_parts(session_id to, std::uint64_t number);
    [[nodiscard]] bool is_linked(held_area& area);
    enum class channel_stage : std::uint8_t { open, caught_up };
    [[nodiscard]] bool have_channels_reached(session_id id, channel_stage stage) const;
    void tick_comparisons();
    void note_full_link();

    area_set& areas_;
    std::shared_ptr<area_channels> channels_; // from `start` to `stop`
    area_offers offers_;
    stored_discovery discovery_;
    instant known_since_;
    std::deque<instant> full_links_; // when they began
    instant caught_up_at_;           // when such a link last caught up, or ended before that
    // The changes whose parts a partial peer is sent once it has offered its areas.
    std::map<session_id, std::vector<std::uint64_t>> unsent_parts_;
};

} // namespace weft
