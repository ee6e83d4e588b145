#pragma once
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/roll_relay.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/event.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns `session::fork`. Compares what peers have of each origin with what is here, to find a lost tail or two
// histories under one id. Decides when this replica takes a new id, and which peers get what it wrote under
// which id. resets/mender.hpp acts on what is found.
//
// A replica may lose the end of its log without noticing. It then goes on under its id, and reuses the dots
// of the lost operations. Changes name their causes by dots, and at a peer with the other history the dots
// mean other operations: a remove would remove the wrong ones. So:
//
//   Hello      of each origin, the side that has more looks for the other's newest run in its own log. Until
//              it has, no run passes
//   fork       no run and no state passes between two replicas that have two histories of any id
//   lost tail  a peer that has more of an earlier id than is here gets nothing of the later ids, until the
//              missing runs have come here and continue the earlier id
class forks {
public:
    forks(const engine_options& options, step_context& step, own_ids& ids,
          const durability& durability, history& history, sessions& sessions, interests& interests,
          session_teardown& session_teardown);

    // The next three calls return false if this replica took a new id. Then all sessions are closed, `s` too.
    [[nodiscard]] bool check_hello(session& s, const hello_message& hello);
    // Every message is looked at: the peer may learn later what we have lost.
    [[nodiscard]] bool check_message(session& s, const received& got);
    // The peer has another history of that origin.
    [[nodiscard]] bool found(session& s, replica_id which, const error& why);
    void on_message(session& s, const fork_message& said);
    // What the heads in a peer's Hello show.
    struct compared_heads {
        std::vector<finding> findings;       // one for each head
        std::vector<origin_state> on_disk;   // heads that only a search of the log can judge
        std::vector<origin_state> void_runs; // that the peer has to look for in its own log
    };
    [[nodiscard]] compared_heads compare_heads(std::span<const origin_state> heads,
                                               bool of_device = false) const;
    // The verdicts that are known here on the forks of that session.
    [[nodiscard]] fork_message evidence_for(const session& s) const;
    // Tells blocked peers of verdicts that came later: they may have no link with the member that was reset.
    void pass_on_verdicts() {
        if (!told_verdicts_.empty()) tell_newer_verdicts();
    }
    // Answers compare_log. `stamps` are as in fork_message.
    void on_compared(const compare_log& asked, std::vector<finding> findings,
                     version_vector stamps);
    // The peer has all runs of own ids that are here.
    void end_doubt(session& s);
    // Whether the peer has a verdict that makes this side of their fork void.
    [[nodiscard]] bool loses_to(const session& s) const;
    // Whether another member is known to have that operation on its disk.
    [[nodiscard]] bool is_confirmed(dot operation) const;
    // The peer has `theirs` of an id, which may be more than we have.
    void note_more(session& s, replica_id which, std::uint64_t theirs);
    // Whether this peer gets no runs of that origin: see own_ids::withholds.
    [[nodiscard]] bool is_withheld(const session& s, replica_id which) const {
        if (ids_.forked() == replica_id{} && !s.fork.holds) return false;
        return ids_.withholds(which, s.fork.lacked_past, history_.applied());
    }
    // Peers know this replica by the old id, so every session starts afresh.
    void take_new_id(const std::string& why, bool forked);

    // While the replica starts afresh, it takes and gives no run and no state.
    [[nodiscard]] bool mends() const { return mends_; }
    void set_mends(bool now) { mends_ = now; }
    // What this member's archive had of the area a moment ago; empty without an archive. If that is not
    // known, it gives nothing, and asks for a listing.
    [[nodiscard]] std::optional<version_vector> archived();
    [[nodiscard]] bool wants_archive_listing() const { return listing_.is_wanted; }
    // Nothing: the archive could not be read.
    void on_archive_listing(std::optional<version_vector> newest, instant now) {
        listing_ = {false, now, std::move(newest)};
    }
    [[nodiscard]] roll_relay& roll() { return roll_; }
    [[nodiscard]] const roll_relay& roll() const { return roll_; }
    // How many void changes are listed.
    [[nodiscard]] std::uint64_t void_changes() const { return void_changes_; }
    void set_void_changes(std::uint64_t count) { void_changes_ = count; }

private:
    void report_doubles(const session& s, const hello_message& hello);
    [[nodiscard]] bool found_at(session& s, replica_id which);
    [[nodiscard]] bool stop_spreading(replica_id which, const error& why);
    void ask_again(session& s);
    void tell_newer_verdicts();
    void lost_tail(const session& s, std::uint64_t theirs);
    [[nodiscard]] std::vector<finding> find_in_tail(std::span<const origin_state> points) const;
    [[nodiscard]] bool yields_rights(const session& s);
    [[nodiscard]] std::uint64_t stated_in(const received& got, replica_id which) const;

    const engine_options& options_;
    step_context& step_;
    own_ids& ids_;
    const durability& durability_;
    history& history_;
    sessions& sessions_;
    interests& interests_;
    session_teardown& teardown_;

    roll_relay roll_{step_, history_, sessions_};
    std::map<session_id, version_vector> told_verdicts_; // of forked sessions
    struct {
        bool is_wanted = false;
        std::optional<instant> made;
        std::optional<version_vector> newest;
    } listing_;
    bool mends_ = false;
    std::uint64_t void_changes_ = 0;
};

} // namespace weft
