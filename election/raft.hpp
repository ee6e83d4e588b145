#pragma once
#include "base/env.hpp"
#include "base/random.hpp"
#include "election/candidate_order.hpp"
#include "election/failure_detector.hpp"
#include "election/hard_state.hpp"
#include "election/primary_settings.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// One voter of a Raft group (Ongaro, "Consensus: bridging theory and practice", 2014): no I/O, no time of its
// own, no chance but its seed. Every call hands in the time; `take_output` gives what is to be done.
//
//   log          an entry states everything, so each voter keeps only the newest one. An entry is committed
//                when a majority has it on disk and its term is the leader's own (section 3.6.2). Then every
//                later leader has this entry or one made from it. That is because a candidate needs the vote
//                of a voter that has the entry, and that voter refuses candidates with an older one
//   disk         an answer leaves only when what it promises is on disk. A voter's vote for itself, too,
//                counts only then
//   pre-vote     a voter that misses the leader first asks the others whether they would vote for it (section
//                9.6). They refuse while they hear the leader. So one broken link neither ends a term nor
//                begins one
//   voters       change by one at a time, after an entry of the leader's own term is committed (section 4.1
//                and Ongaro's correction of it)
//   succession   the leader names its successors in order. When the link with the leader closes, the first
//                one asks for votes at once, and each of the next a little later. Any of them can be elected.
//                election/candidate_order.hpp keeps them from splitting the votes
class raft {
public:
    // `seed` is for the random waits between elections.
    explicit raft(std::uint64_t seed) : random_(seed) {}

    // Must be the first call. `on_disk` is the content of the vote file.
    void start(hard_state on_disk, instant now);
    // Sets the heartbeat interval and the election timeout.
    void set_times(const raft_times& times) { times_ = times; }
    // Begins a group with this one voter. `term` must be above every term of every earlier group.
    void bootstrap(std::uint64_t term, const std::string& member, instant now);
    // Gives the group up: there is a newer one, or this member does not vote any more.
    void leave(instant now);

    // Handles a message of another voter.
    void take(const raft_message& received, instant now);
    // Replaces the set of voters that this one has a link with.
    void linked_with(std::set<voter_id> others, instant now);
    // Reports that this version of output::store is on disk.
    void stored(std::uint64_t version, instant now);
    // Does what is due: sends heartbeats, begins an election, or ends an expired lease.
    void tick(instant now);
    // Makes a leader write its hard state again, to find out whether its disk hangs.
    void probe() {
        if (stored_ == version_) changed();
    }
    // Makes a leader's next heartbeat due at once.
    void beat_soon(instant now) {
        if (has_lease()) next_beat_ = std::min(next_beat_, now);
    }
    // When to call tick if nothing else happens.
    [[nodiscard]] instant deadline() const;

    // Whether this voter leads and may propose now. A leader proposes the first entry of its term at once,
    // and another one only when the last is committed. It proposes nothing during a handover.
    [[nodiscard]] bool may_propose() const;
    // Proposes the next entry; requires may_propose(). `voters` must include this voter, and may differ from
    // the last ones by one voter at most.
    void propose(std::string content, std::vector<voter> voters, instant now);
    // Sets the order in which the followers begin an election when this leader is lost.
    void name_successors(std::vector<voter_id> in_order) {
        order_.successors = std::move(in_order);
    }
    // Lets `to` be elected as soon as it has the newest entry. Given up after silence_ms.
    void hand_over(voter_id to, instant now);
    // Stops leading at once, because the disk hangs or the process ends. The first successor that can is
    // asked to take over.
    void resign(instant now);

    // What the owner of the voter has to do.
    struct output {
        // A version and the hard state to write to the vote file. Call `stored` with the version when it is
        // on disk. No further hard state is given out before that.
        std::optional<std::pair<std::uint64_t, hard_state>> store;
        std::vector<raft_message> send;
    };
    // Returns the output of all calls since the last take_output.
    [[nodiscard]] output take_output();

    // The newest hard state. It may not be on disk yet.
    [[nodiscard]] const hard_state& state() const { return mine_; }
    // Whether the newest entry lists this voter.
    [[nodiscard]] bool votes() const { return mine_.newest.has(mine_.self); }
    // Whether this voter is the leader of its term.
    [[nodiscard]] bool leads() const { return role_ == role::leader; }
    // Whether the newest entry is committed.
    [[nodiscard]] bool committed() const { return committed_ == mine_.newest.at; }
    // Whether this voter leads, and an entry of its own term is committed. The lease holds until lease_end().
    [[nodiscard]] bool has_lease() const { return leads() && committed_.term == mine_.term; }
    // The end of the leader's lease. Before this time no other voter can be elected for the leader's silence.
    [[nodiscard]] instant lease_end() const;
    // On the leader: a majority of the voters has answered a heartbeat of that time, or a later one. So no
    // other leader was elected before it.
    [[nodiscard]] instant majority_heard() const;
    // The leader as far as this voter knows; 0 if there is none.
    [[nodiscard]] voter_id leader() const { return leader_; }
    // Whether this voter has heard the leader lately. On the leader: whether it has heard a majority.
    [[nodiscard]] bool hears_leader(instant now) const;
    // The newest operation that the last leader reported as its own.
    [[nodiscard]] dot last_operation() const { return last_operation_; }
    // When the previous leader was first missed, or when it asked this voter to take over.
    [[nodiscard]] instant missed_since() const { return missed_at_; }
    // What the leader knows of another voter.
    struct follower {
        entry_place has; // the newest entry on its disk
        instant heard;   // when the newest message that it answered was sent
        instant linked;  // since when it has a link
        std::uint32_t load = 0;
        weft::fitness fitness = {};
    };
    // The other voters. Empty unless this voter leads.
    [[nodiscard]] const std::map<voter_id, follower>& followers() const { return followers_; }

private:
    enum class role : std::uint8_t { follower, pre_candidate, candidate, leader };

    void changed() { ++version_; }
    void see_term(std::uint64_t term);
    void follow(voter_id leader, instant now);
    void on_pre_vote(const raft_message& received, instant now);
    void on_vote(const raft_message& received, instant now);
    void on_append(const raft_message& received, instant now);
    void on_take_over(const raft_message& received, instant now);
    void on_granted(const raft_message& received, instant now);
    void on_appended(const raft_message& received, instant now);
    void begin_pre_vote(instant now);
    [[nodiscard]] bool gives_way(const raft_message& rival, instant now);
    void campaign(bool handed_over, instant now);
    void lead(instant now);
    void count_votes(instant now);
    void commit(instant now);
    void beat(instant now);
    void append_to(voter_id target, instant now);
    void let_take_over();
    [[nodiscard]] raft_message to(voter_id target, raft_step what) const;
    [[nodiscard]] raft_message answer_to(const raft_message& received, bool granted) const;
    void once_stored(raft_message what);
    void to_others(const raft_message& what);
    [[nodiscard]] bool is_linked(voter_id target) const { return linked_.contains(target); }
    [[nodiscard]] instant campaigns_at() const;
    [[nodiscard]] instant leads_until() const;
    [[nodiscard]] std::int64_t retry_ms() {
        return times_.heartbeat_ms + draw(2 * times_.heartbeat_ms);
    }
    [[nodiscard]] std::int64_t draw(std::int64_t end) {
        return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(end)));
    }

    random_generator random_;
    raft_times times_;
    hard_state mine_;
    role role_ = role::follower;
    // The newest group that was given up. Its late messages are ignored.
    std::uint64_t left_group_ = 0;
    instant now_; // the time of the last call
    std::set<voter_id> linked_;

    // What is on disk, and what waits for it.
    std::uint64_t version_ = 0;     // counts the changes of mine_
    std::uint64_t stored_ = 0;      // the version that is on disk
    std::uint64_t store_asked_ = 0; // the version that was last given out to be stored
    struct waiting {
        std::uint64_t version = 0;
        raft_message what;
    };
    std::vector<waiting> held_;
    std::vector<raft_message> out_;

    // Of a follower.
    voter_id leader_{};
    failure_detector detector_;
    candidate_order order_;
    instant not_before_; // it asks for no votes before this time
    dot last_operation_;
    instant missed_at_;

    // Of a candidate.
    std::set<voter_id> granted_;
    instant asked_at_;
    instant retry_at_;
    std::int64_t round_trip_ms_ = 0; // of the last pre-vote that was granted
    std::uint64_t own_vote_ = 0;     // the version that holds its vote for itself

    // Of a leader.
    std::map<voter_id, follower> followers_;
    std::uint64_t entry_version_ = 0; // the version that holds the newest entry
    entry_place committed_;
    instant elected_at_;
    instant next_beat_;
    voter_id heir_{};    // the voter that the leader hands over to
    instant heir_until_; // when the leader gives up the handover
};

} // namespace weft
