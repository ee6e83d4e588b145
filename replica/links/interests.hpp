#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <string>

namespace weft {

// Owns `session::asking`, the ways that the plan gives, and the sources that repairs found. Decides which
// link is asked for the changes of which origin, and tells each peer in an Interest.
//
// Every peer is asked for its own changes. The changes of a third member are asked of the neighbour on the
// way to that member; on a mesh, of the peer with the lowest id. A peer that has had more of an origin for a
// while, without any of it coming, is asked for that origin instead.
class interests {
public:
    interests(const step_context& step, const durability& durability, const history& history,
              sessions& sessions);

    // `ways` gives for each member the neighbour that is asked for its changes. With `takes_all` every link
    // is asked for all changes.
    void follow(std::map<std::string, std::string> ways, bool takes_all);
    [[nodiscard]] const std::map<std::string, std::string>& ways() const { return ways_; }
    [[nodiscard]] bool takes_all() const { return takes_all_; }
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

    bool takes_all_ = false;
    std::map<std::string, std::string> ways_;
    std::map<replica_id, session_id> source_of_; // the session that a repair found for an origin
};

} // namespace weft
