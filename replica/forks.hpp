#pragma once
#include "replica/event.hpp"
#include "replica/hangups.hpp"
#include "replica/history.hpp"
#include "replica/own_ids.hpp"
#include "replica/sessions.hpp"

#include <set>
#include <string>

namespace weft {

// Owns `session::withheld`. Compares what peers have of each origin with what is here, to find a lost tail or
// two histories under one id. Decides when this replica takes a new id, and which peers get what it wrote
// under which id.
//
// A replica may lose the end of its log without noticing. It then goes on under its id, and reuses the dots
// of the lost operations. Peers that have the lost operations refuse the new ones, by the chain of hashes.
// But later ids of the replica name their causes by dots, and at those peers the dots mean the lost
// operations: a remove would remove the wrong ones. So if a peer has more of an earlier id than is here, it
// gets nothing of the later ids. That lasts until the missing runs have come here and continue the earlier
// id. If they do not continue it, that id is forked, and no peer gets anything of the later ids.
class forks {
public:
    forks(own_ids& ids, history& history, sessions& sessions, hangups& hangups);

    // The two calls below return false if this replica took a new id. Then all sessions are closed, `s` too.
    [[nodiscard]] bool check_hello(session& s, const hello_message& hello);
    // Every message is looked at: the peer may learn later what we have lost.
    [[nodiscard]] bool check_message(session& s, const received& got);
    // The peer has `theirs` of an id, which may be more than we have.
    void note_more(session& s, replica_id which, std::uint64_t theirs);
    // Whether this peer gets no runs of that origin: see own_ids::withholds.
    [[nodiscard]] bool is_withheld(const session& s, replica_id which) const {
        if (ids_.forked() == replica_id{} && !s.withheld.holds) return false;
        return ids_.withholds(which, s.withheld.lacked_past, history_.applied());
    }
    // Peers know this replica by the old id, so every session starts afresh.
    void take_new_id(const std::string& why, bool forked);

private:
    void lost_tail(const session& s, std::uint64_t theirs);
    [[nodiscard]] std::set<replica_id> forked_below(const hello_message& hello) const;
    [[nodiscard]] bool yields_rights(const session& s);
    [[nodiscard]] std::uint64_t stated_in(const received& got, replica_id which) const;

    own_ids& ids_;
    history& history_;
    sessions& sessions_;
    hangups& hangups_;
};

} // namespace weft
