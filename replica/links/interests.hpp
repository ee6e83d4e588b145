#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace weft {

// Which way the changes of each member take to this one.
struct change_ways {
    // For a member, the neighbour that is asked for its changes. It is empty if no way leads to the member.
    // A member is left out if nothing is known, and in a mesh if it is a neighbour itself.
    std::map<std::string, std::string> via = {};
    bool takes_all = false; // every link is asked for all changes
    // In a complete mesh: the members that lack a link with some member that is reached.
    std::set<std::string> not_linked_with_all = {};

    bool operator==(const change_ways&) const = default;
};

// Owns `session::asking`, the ways that `neighbours` finds, and the sources that repairs found. Decides
// which link is asked for the changes of which origin, and tells each peer in an Interest.
//
// Every peer is asked for its own changes. The changes of a third member are asked of the neighbour on the
// way to that member; on a mesh, of the peer with the lowest id. A peer that has had more of an origin for a
// while, without any of it coming, is asked for that origin instead.
class interests {
public:
    interests(const step_context& step, const durability& durability, const history& history,
              sessions& sessions);

    void follow(change_ways ways) { ways_ = std::move(ways); }
    [[nodiscard]] const change_ways& ways() const { return ways_; }
    // Sends an Interest to each peer that is to send something else than before.
    void refresh();
    // Looks whether the peer has something that does not come here. True if `refresh` is due.
    [[nodiscard]] bool check_for_repair(session& s);
    // Whether check_for_repair has something to look at.
    [[nodiscard]] bool may_need_repair(const session& s) const;
    // Whether we need the peer's state: it has operations that we lack and that its log no longer holds, or
    // it is to give us a whole area.
    [[nodiscard]] bool below_floor(const session& s) const;
    // The link is gone.
    void forget(session_id id);

private:
    [[nodiscard]] std::map<replica_id, session_id> sources() const;

    const step_context& step_;
    const durability& durability_;
    const history& history_;
    sessions& sessions_;

    change_ways ways_;
    std::map<replica_id, session_id> source_of_; // the session that a repair found for an origin
};

} // namespace weft
