#include "replica/forks.hpp"

#include <algorithm>

namespace weft {

forks::forks(own_ids& ids, history& history, sessions& sessions, hangups& hangups)
    : ids_(ids), history_(history), sessions_(sessions), hangups_(hangups) {}

void forks::take_new_id(const std::string& why, bool forked) {
    history_.take_new_id(why, forked);
    hangups_.drop_all({errc::closed, "this replica takes a new id"});
}

void forks::lost_tail(const session& s, std::uint64_t theirs) {
    take_new_id("'" + s.name + "' knows operation " + std::to_string(theirs) +
                    " of it, here are only " + std::to_string(history_.own().next_counter() - 1) +
                    ": the end of the log was lost and comes back from there",
                false);
}

// If `which` is an earlier id of this replica, the peer gets nothing of the later ids until we have what the
// peer has of `which` now. Our directory may be a copy, and the original may go on writing under that id.
// Those later writes hold nothing up.
void forks::note_more(session& s, replica_id which, std::uint64_t theirs) {
    if (theirs <= history_.applied().at(which) || s.withheld.lacked_past.at(which) > 0) return;
    if (which != ids_.id() && ids_.rights().spends(which))
        ids_.lose_rights(history_.objects(),
                         "'" + s.name + "' has more of replica id " + to_string(which));
    if (std::find(ids_.past().begin(), ids_.past().end(), which) == ids_.past().end()) return;
    s.withheld.lacked_past.advance(which, theirs);
    s.withheld.holds = true;
    s.state.serving.reset(); // it asks again
}

// ---- what a Hello says

bool forks::check_hello(session& s, const hello_message& hello) {
    if (yields_rights(s)) return false;
    std::set<replica_id> forked = forked_below(hello);
    for (const origin_state& theirs : hello.applied) {
        if (theirs.origin == ids_.id() && theirs.counter >= history_.own().next_counter()) {
            lost_tail(s, theirs.counter);
            return false;
        }
        note_more(s, theirs.origin, theirs.counter);
        auto known = history_.origins().find(theirs.origin);
        if (known == history_.origins().end()) continue;
        if (known->second.refused && theirs.counter > history_.applied().at(theirs.origin)) {
            sessions_.block(s, *known->second.refused);
        }
        bool both_there = history_.applied().at(theirs.origin) == theirs.counter;
        bool same =
            both_there ? known->second.last == theirs.last : !forked.contains(theirs.origin);
        // The peer's state may hold the other history of a refused origin, unless both stand at one run.
        if (known->second.refused && !(both_there && same))
            s.state.bad_state_until = instant::never();
        if (same) continue;
        error fork{errc::dot_reused,
                   "operation " + to_string(dot{theirs.origin, theirs.counter}) +
                       " has another content at '" + s.name +
                       "': two histories under one replica id. Applying stops for that "
                       "origin; both are kept. Remedy: stop the copy, remove its "
                       "directory, start it again empty"};
        sessions_.block(s, fork);
        // Our own id is forked, and the two stand at different operations. A new id would not help: peers
        // would take its causes for operations of the other history.
        if (theirs.origin == ids_.id() && !both_there) continue;
        history_.refuse_origin(theirs.origin, fork);
        ids_.note_fork(history_.objects(), theirs.origin);
        if (theirs.origin == ids_.id()) {
            // Nobody would take what this replica still wrote under its id.
            take_new_id(fork.detail, true);
            return false;
        }
    }
    return true;
}

// The origins of which the peer has fewer operations than we have, and another history. That is so if no run
// of our log ends where the peer stands, or if that run has another hash. Searches only the runs in memory,
// newest first.
std::set<replica_id> forks::forked_below(const hello_message& hello) const {
    std::vector<origin_state> looked_for;
    for (const origin_state& theirs : hello.applied) {
        if (theirs.counter < history_.applied().at(theirs.origin)) looked_for.push_back(theirs);
    }
    std::set<replica_id> out;
    std::size_t left = looked_for.size();
    for (log_index at = history_.tail().end(); left > 0 && at > history_.tail().begin();) {
        at = previous(at);
        const logged_run& run = history_.tail().at(at);
        auto theirs = std::lower_bound(
            looked_for.begin(), looked_for.end(), run.origin,
            [](const origin_state& one, replica_id id) { return one.origin < id; });
        bool there = theirs != looked_for.end() && theirs->origin == run.origin &&
                     run.first <= theirs->counter && theirs->counter > 0;
        if (!there) continue;
        bool ends_there = run.end - 1 == theirs->counter;
        bool in_log = run.end > theirs->counter; // else a state brought it
        if (in_log && !(ends_there && run.hash == theirs->last)) out.insert(run.origin);
        theirs->counter = 0; // found
        --left;
    }
    return out;
}

// The peer may spend the same rights as this replica: somebody took this replica for gone, and claimed them
// there. Then this replica stops spending them. True if it took a new id for that; then all sessions are
// closed.
bool forks::yields_rights(const session& s) {
    auto claimed = std::find_if(s.greeting.rights.begin(), s.greeting.rights.end(),
                                [this](replica_id id) { return ids_.rights().spends(id); });
    if (claimed == s.greeting.rights.end()) return false;
    std::string why =
        "'" + s.name + "' spends the rights of replica id " + to_string(*claimed) + ", too";
    if (std::find(s.greeting.rights.begin(), s.greeting.rights.end(), ids_.id()) ==
        s.greeting.rights.end()) {
        ids_.lose_rights(history_.objects(), why);
        return false;
    }
    take_new_id(why, false);
    return true;
}

// ---- what other messages say

bool forks::check_message(session& s, const received& got) {
    if (std::uint64_t theirs = stated_in(got, ids_.id()); theirs >= history_.own().next_counter()) {
        lost_tail(s, theirs);
        return false;
    }
    for (replica_id past : ids_.past()) note_more(s, past, stated_in(got, past));
    return true;
}

// The highest op counter of that origin that the sender of a message shows to have. Runs are looked into only
// for this replica's own id.
std::uint64_t forks::stated_in(const received& got, replica_id which) const {
    std::uint64_t out = 0;
    if (const auto* interest = std::get_if<interest_message>(&got.what)) {
        out = interest->applied.at(which);
    } else if (const auto* beat = std::get_if<heartbeat_message>(&got.what)) {
        out = beat->applied.at(which);
    } else if (const auto* ack = std::get_if<ack_message>(&got.what)) {
        for (const auto& e : ack->applied)
            out = e.replica == which ? std::max(out, e.counter) : out;
    } else if (const auto* check = std::get_if<weft::check_message>(&got.what)) {
        if (const auto* begin = std::get_if<check_begin>(&check->step))
            out = begin->applied.at(which);
        if (const auto* answered = std::get_if<check_answer>(&check->step))
            out = answered->applied.at(which);
    } else if (const auto* runs = std::get_if<runs_message>(&got.what);
               runs && which == ids_.id()) {
        for (const shared_bytes& run : runs->runs) {
            auto header = read_run_header(run.view);
            if (header && header->origin == ids_.id()) out = std::max(out, header->end - 1);
        }
    }
    return out;
}

} // namespace weft
