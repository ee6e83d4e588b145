#pragma once
#include "clock/version_vector.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <set>
#include <string>

namespace weft {

// Owns what a replica that started empty awaits of its peers.
//
// Such a replica does not know yet what its cluster has. It waits until it has met a peer, and then until it
// has all that its peers had when they met. If they had nothing, it goes on as the first of its cluster,
// until a peer comes that has something. A peer whose own state is on its way does not count as having all.
class initial_sync {
public:
    explicit initial_sync(step_context& step);

    void start(bool started_empty) { awaits_ = polls_ = started_empty; }
    // The replica lacks a state, and was started without peers. It waits again at a start with peers.
    void put_off() { is_put_off_ = true; }
    // A peer said Hello, and has these operations. `awaits_more`: its own state is on its way.
    void meet(const std::string& peer, const version_vector& has, bool awaits_more = false);
    // A full member said Hello, and may offer areas. A new replica lacks them, though the common area may be
    // empty. So its identity goes on saying that it is new until the area_set has taken that wait over.
    void meet_area_giver() { area_givers_ += polls_ ? 1 : 0; }
    [[nodiscard]] std::uint64_t area_givers() const { return area_givers_; } // how often it did
    void hand_over(std::uint64_t area_givers);
    // Of the peers that this replica dials.
    struct dialed_peers {
        bool all_linked = true;
        bool unanswered = false; // one was not tried yet, or no peer at all has answered
    };
    // While this is true, each step calls `look`.
    [[nodiscard]] bool polls() const { return polls_; }
    // True if `awaits` changed.
    [[nodiscard]] bool poll(const version_vector& applied, dialed_peers dialed);

    // In an area, area_holders decides in place of `look`.
    void end_waiting();

    [[nodiscard]] bool awaits() const { return awaits_; }
    // As replica_identity::awaits_state.
    [[nodiscard]] bool is_lacking() const {
        return awaits_ || is_put_off_ || handed_over_ < area_givers_;
    }
    // Whether the replica awaits a state that a peer is known to have.
    [[nodiscard]] bool is_on_its_way() const {
        return awaits_ && !(of_peers_.empty() && awaiting_.empty());
    }

private:
    step_context& step_;

    bool awaits_ = false;
    bool polls_ = false;
    bool is_put_off_ = false;
    std::uint64_t area_givers_ = 0;
    std::uint64_t handed_over_ = 0;
    std::map<std::string, version_vector> of_peers_; // what each had at its newest Hello
    std::set<std::string> awaiting_; // peers whose own state was on its way at their newest Hello
};

} // namespace weft
