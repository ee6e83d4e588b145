#pragma once
#include "replica/cluster/level_blockers.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/handshake.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

// What the core of an area is told about the cluster. It comes from the core of the common area.
struct member_circle {
    // The members that hold all areas. A peer that never answered is named by its URL.
    std::set<std::string> full;
    // Those that count for acknowledgements. Without a list, one that was never linked may be full.
    std::set<std::string> counted;
    std::set<std::string> gone;        // removed for good
    std::set<std::string> should_link; // the members that this one is to link with
    std::set<std::string> other_rules; // as peer_rules::linked_others
    bool awaits_rules = false;         // the common area has not come, and it brings stored rules
    change_ways ways;
    bool complete_mesh = true;
    bool knows_members = true;
    bool has_list = false;
    std::vector<std::string> distant; // as in expiry::distant_members
    clock_standing clock;
    std::int64_t start_number = 0; // as in core
    bool lacks_areas =
        false; // this full member is new, and another one may have areas that it lacks
    // The partial members that have offered all their areas. It grows in place, on the loop.
    std::shared_ptr<const std::set<std::string>> offered;
    std::shared_ptr<const level_blockers> blockers; // null until they are known

    bool operator==(const member_circle&) const = default;
};

// In the core of an area this part stands in for `member_registration` and `neighbours`. It owns who holds
// the area, and decides when the area's first state is here.
//
// The holders are the full members, and the partial members that name themselves under a reserved key of the
// area. So only holders of an area learn who else holds it.
class area_holders {
public:
    area_holders(const engine_options& options, step_context& step, durability& durability,
                 history& history, initial_sync& initial_sync, local_changes& changes,
                 membership& membership, peers& peers, sessions& sessions, expiry& expiry,
                 interests& interests, handshake& handshake, session_teardown& teardown,
                 roll_relay& roll);

    // `expected`: a peer may have something of the area, so a first state is worth waiting for.
    void follow(std::shared_ptr<const member_circle> circle, bool expected);
    // While this member gives the area up, it does not name itself as a holder.
    void leave(bool leaves);

    // Takes a partial member out of the area's list of holders: the member has lost its disk.
    void strike(const std::string& member);

    void tick();
    void check_initial_sync();
    [[nodiscard]] instant due() const;

    [[nodiscard]] const std::vector<std::string>& partial() const { return partial_; } // by name

private:
    void read_partial();
    void name_self();
    void count_holders();
    [[nodiscard]] bool has_first_state(bool needs_whole) const;

    const engine_options& options_;
    step_context& step_;
    durability& durability_;
    history& history_;
    initial_sync& initial_sync_;
    local_changes& changes_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    expiry& expiry_;
    interests& interests_;
    handshake& handshake_;
    session_teardown& teardown_;
    roll_relay& roll_;

    std::shared_ptr<const member_circle> circle_; // null until `tell`
    std::vector<std::string> partial_;
    bool expected_ = true;
    bool leaves_ = false;
};

} // namespace weft
