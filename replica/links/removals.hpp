#pragma once
#include "replica/history/own_ids.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/types/engine_options.hpp"

#include <set>
#include <span>
#include <string>

namespace weft {

// Owns the ids whose removal is void. Closes the links with members that were removed for good. Where two
// halves of a partition removed each other, it compares the two lists. See Removals in transport/wire.capnp.
class removals {
public:
    removals(const engine_options& options, const own_ids& ids, membership& membership,
             peers& peers, sessions& sessions, session_teardown& session_teardown);

    // Whether the list has that replica as removed, and the removal is not void by the replica's own list.
    [[nodiscard]] bool keeps_out(const std::string& name, replica_id id,
                                 std::span<const replica_id> before) const;
    // Closes the links with removed members; all links if this replica is one.
    void leave_removed();
    // Sends the removals of our list, once.
    void notify(session& s);
    void on_removals(session& s, const removals_message& theirs);

private:
    const engine_options& options_;
    const own_ids& ids_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    session_teardown& teardown_;

    // Replica ids whose removal is void by their own list and ours, while the two lists still differ.
    std::set<replica_id> pardoned_;
};

} // namespace weft
