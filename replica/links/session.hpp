#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "replica/step/detour_end.hpp"
#include "replica/types/status.hpp"
#include "transport/link_timeouts.hpp"
#include "transport/message.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

struct device_account;

// The two Hellos of a session. Of `handshake`.
struct session_greeting {
    bool greeted = false; // our Hello was sent
    instant greeted_at;
    version_vector sent_floor; // the floor in our Hello
    std::uint64_t sent_features = 0;
    std::uint64_t sent_rules_version = 0;
    version_vector our_start; // what we had applied at the peer's Hello
    log_index our_end{};      // of our log then
    // This member is taking an area, which must not be seen in pieces. So it asks for the peer's state
    // instead of its log, unless another state comes first.
    bool gives_whole = false;
    // The Hello of a removed member, until the member has told its own list of removals.
    std::optional<hello_message> held;
    bool sent_removals = false;
    instant greets_at = instant::never(); // unless the dialer speaks before
    bool omits_floor = false;             // the peer is known to have all below it
    bool by_join = false;                 // it was dialed at an address to join by
    bool finds_missing = false;           // and a missing member has answered there

    // What the peer said.
    bool is_accepted = false; // something other than a refusal has followed its Hello
    std::uint64_t nonce = 0;
    replica_id claimed_id{};         // of a device, which does not choose `their_id`
    std::uint64_t rules_version = 0; // of what settles conflicts there
    std::uint64_t rules_revision = 0;
    std::uint64_t features = 0;         // what it can do that others may lack
    std::uint32_t reads = format_level; // the format level that its release reads
    bool is_too_old = false;            // the area needs a higher level
    bool joins = false;             // it looks for a cluster to join, and had no list of members
    member_settings states;         // of itself, for its entry in the list of members
    std::vector<replica_id> rights; // its earlier ids whose rights on bounded counters it spends
    std::vector<replica_id> claims; // ids whose rights it is about to claim
    version_vector their_start;     // what it had applied
    version_vector their_floor;     // what it holds only as state
};

using run_in_memory = std::pair<std::uintptr_t, std::size_t>; // its address and its size

// The bytes that went over the link, and those that are on their way. Of `sessions`.
struct session_flow {
    std::uint64_t sent_bytes = 0;    // of runs
    std::uint64_t acked_bytes = 0;   // of sent runs that the peer has taken; that returns credit
    std::uint64_t taken_bytes = 0;   // of runs that came
    std::uint64_t saved_bytes = 0;   // by the compression of runs, in both directions
    std::size_t held_bytes = 0;      // of a device's messages that wait for their turn
    std::size_t undrained_bytes = 0; // sent since the link was last drained
    std::vector<run_in_memory> shared_runs; // the large ones of these, on a link with pieces
    // When the peer last took or confirmed outstanding bytes, or had none outstanding.
    instant moved;
    instant last_run_at; // when a run last came
    // Until then, what does not come is taken to wait for the line, in this area or behind another.
    instant backlog_until;

    std::uint64_t frames_bytes = 0; // of all frames that were sent
    std::uint64_t frames_taken = 0; // the part of these that the link has taken
    // The end of the last frame that carried runs or bytes of a state.
    std::uint64_t owed_end = 0;
    instant link_moved; // when the link last took something, or had taken all

    std::size_t counted_bytes = 0; // of the session's vectors, in the sum over all
};

// The cursor into our log. Of `sender`.
struct session_sending {
    bool wanted = false;                   // the peer's Interest came: streaming may start
    interest_message interest;             // what the peer wants here
    log_index cursor{};                    // everything before it was considered
    std::optional<replica_id> passed_over; // the first id of which a run was withheld from the peer
    bool reading = false;                  // a read_log is under way
    log_index read_from{};                 // the cursor when that read began
    std::uint64_t unread_bytes = 0;        // of the log behind the last read, up to:
    log_index unread_end{};
};

// What a member has said that it has, when a device wanted to know. Of `roll_relay`.
struct session_roll {
    std::uint32_t question = 0; // that has no answer yet
    std::optional<instant> asked;
    std::optional<instant> answered_as_of;
    version_vector applied;
    version_vector archived;
    std::map<std::string, instant>
        answered_for;                  // other members, which had nothing beyond the peer then
    std::vector<std::string> asks_for; // in the peer's own question
};

// Whether the two sides have one history. Of `forks`.
struct session_fork {
    bool holds = false;         // some of our runs may be withheld from the peer
    version_vector lacked_past; // what the peer had of our earlier ids, where we have less

    std::set<replica_id> origins;  // that have two histories
    version_vector their_verdicts; // as in fork_message
    unsigned compares = 0;         // searches in the log on the disk, for what the peer said
    std::uint32_t questions = 0;   // that the peer was asked about its log
    // The peer has more of an own id than is here, and nobody is known to have our newest run of that id.
    bool doubted = false;
    bool judged = false;      // this replica cannot mend that by itself
    bool gives_state = false; // the peer replaces its state by ours
    // A device has lost changes that another one has written again. It gets nothing more, or it would show
    // both.
    bool would_double = false;
    session_roll roll;
};

// Differences, in both directions. Of `differences_in` and `differences_out`.
struct session_difference {
    std::optional<std::uint64_t> offer; // of the peer, not answered yet
    bool is_offer_old = false;          // another state has come since
    bool is_too_large = false;          // the peer gives its whole state instead

    bool is_given = false; // the peer gets no runs meanwhile
    std::uint64_t unsent_bytes = 0;
    std::size_t slice_bytes = SIZE_MAX; // of the runs that the link is handed at a time
    std::optional<instant> behind_since;
    std::uint64_t tried_log_bytes = 0; // a difference did not pay for so much log
    instant not_before;                // the next try
    instant declined_until;
};

// State transfer, in both directions. Of `state_exchange`.
struct session_state {
    // We lack operations below the peer's floor. Nothing streams until we have them.
    bool below_floor = false;
    // The peer is not asked for its state before this time, because its last state was no good.
    instant bad_state_until;

    std::optional<snapshot_ref> serving; // our snapshot that the peer fetches
    std::optional<state_request> asked;  // in an area: waits for a snapshot that is new enough
    std::uint64_t serve_next = 0;
    std::uint64_t serve_until = 0;
    bool serve_reading = false; // a read_state is under way
    instant last_served_at;     // when the snapshot was last asked for, or some of it sent
    session_difference difference;
};

// What the peer is asked for. Of `interests`.
struct session_interest {
    interest_message asked; // the Interest that we sent last
    bool asked_once = false;
    bool ask_resend = false; // a run from here was dropped
    bool repairing = false;  // causes were missing: everything is wanted here until they came
    // The peer sent a damaged run of these origins, so other peers are asked for them.
    std::set<replica_id> unreadable;
    instant next_repair;      // when to look whether something does not come
    bool has_more = false;    // since the last look the peer said that it has more than we have
    version_vector lacked;    // what it had and we lacked at the last look
    version_vector lacked_at; // what we had at the last look
};

// What an Ack has stated. The sessions with devices share it, because it may have thousands of entries.
struct acked_vectors {
    version_vector applied;
    version_vector durable;
};

// What the peer was told, and what it waits for. Of `acks`.
struct session_acks {
    std::uint64_t reported_bytes = 0;
    version_vector reported_applied;
    version_vector reported_durable;
    std::shared_ptr<const acked_vectors> shared; // for a device, in place of these two
    instant next_request; // when the peer is told again that somebody here waits for its disk

    // Until `at_once_until`, a caller at the peer, or behind it, waits for changes of the ids in `awaits` to
    // be durable.
    instant at_once_until;
    std::vector<replica_id> awaits;
    // What the peer was told that other members have of these ids.
    std::map<std::pair<replica_id, std::string>, std::uint64_t> confirmed;
    instant asks_until; // without a list: the peer wants to hear of this replica's other peers
    std::vector<replica_id> relayed; // ids that others await, as the peer was told
    instant next_relay;              // when the peer is told of these again
};

// Of `heartbeats`.
struct session_beats {
    link_timeouts timeouts; // of the link
    instant next_heartbeat;
    instant pinged;   // when we sent the newest ping
    instant answered; // when we sent the newest ping that the peer answered
    // `their_applied` holds at least what the peer had at this moment: we sent a ping then, and the peer
    // answered that ping before it stated its vector.
    instant stated;
    std::int64_t rtt_us = 0;
    std::uint64_t sent_applied = 0; // hash of the vector that the newest heartbeat had
    std::uint64_t sent_formats = 0; // member_formats::revision when the formats were told last
    instant next_mismatch_check;    // where heartbeats say that the two states differ: digests

    std::int64_t keep_alive_ms = 0; // 0 unless the link is quiet
    bool is_prompt = false; // it is quiet but not metered, so all that is sent needs a quick answer
    // On a quiet link: since when something that was sent waits for any answer, if nothing was heard since.
    instant expects_from;
    std::int64_t silent_before_ping_ms =
        0;                        // how long nothing had come when we sent the newest ping
    std::int64_t survived_ms = 0; // the longest such silence that an answer followed
    bool is_suspect = false;      // the network has changed, and no ping was answered since
};

// Since when the peer lacks something. Of `lags`.
struct session_lag {
    bool probing = false; // the peer has not acknowledged `probe`
    version_vector probe; // what was here at `probe_at`
    instant probe_at;
    bool probe_stale = true; // an acknowledgement came since the last look
    log_index probed_end{0}; // where the log ended at the last look
};

// Of a session through relays. Of `detour_sessions`.
struct session_detour : detour_up {
    version_vector awaited_there = {}; // a caller here waits until the peer has this
    version_vector awaited_here = {};  // and the other way round
    instant acked_at = {};
};

// The protocol state of two replicas over one link. It lives as long as the link; what must outlive a
// reconnect is in the peer's entry (peer_entry.hpp). All parts read the fields at the top, which say who the
// peer is and what it has. Each group of fields is owned by the part that the comment on its type names.
// Other parts write into a group only to start it, or to note something for its owner.
struct session {
    session_id id{};
    std::optional<peer_id> peer; // the peer table's entry
    std::shared_ptr<device_account>
        device; // at a member, if the peer is a device; then it has no entry
    std::optional<session_detour> detour; // if relays carry it; then it has no entry
    bool dialed = false;                  // by this side
    bool tries = false;                   // it was dialed only to see where the URL leads
    std::string url;
    std::optional<std::vector<std::string>> certified; // as link::certified
    instant opened;
    instant last_heard;
    std::optional<instant> doubted; // since when the link may be lost: watchdog

    bool open = false; // both said Hello, and neither refuses
    std::string name;
    replica_id their_id{};
    bool caught_up = false;       // each side has what the other had at its Hello
    bool forked = false;          // it has another history of an origin
    std::optional<error> blocked; // one of its runs cannot be applied
    version_vector their_applied;
    version_vector their_durable;
    version_vector known; // what it has, or was sent here

    session_greeting greeting;
    session_flow flow;
    session_sending sending;
    session_fork fork;
    session_state state;
    session_interest interest;
    session_acks acks;
    session_beats beats;
    session_lag lag;

    // For people: the peer's URL until its name is known.
    [[nodiscard]] const std::string& shown_name() const { return name.empty() ? url : name; }
    [[nodiscard]] bool has(std::uint64_t feature) const {
        return (greeting.features & feature) != 0;
    }
    // Whether our own Hello had that bit.
    [[nodiscard]] bool sent(std::uint64_t feature) const {
        return (greeting.sent_features & feature) != 0;
    }
    [[nodiscard]] bool runs_program() const { return url.starts_with("exec:"); }
    [[nodiscard]] bool is_quiet() const { return beats.keep_alive_ms > 0; }
    [[nodiscard]] bool expects_answer() const { return beats.expects_from > last_heard; }
    // Something other than a heartbeat was sent. On a prompt link, a pong has to show that it arrived.
    void ping_behind_data(instant now);
    void expect_answer(instant from) {
        if (!expects_answer()) beats.expects_from = from;
    }
    // What the peer's Hello says.
    [[nodiscard]] bool is_full() const { return has(feature_full); }
    [[nodiscard]] bool is_partial() const { return !is_full(); }
    // While the two may have different histories, no run and no state passes, and no Ack counts.
    [[nodiscard]] bool stands_still() const {
        return forked || fork.compares > 0 || fork.doubted || greeting.is_too_old;
    }
    // Whether changes that this replica lacks are queued on a slow line.
    [[nodiscard]] bool line_brings_more(const version_vector& applied, instant now) const {
        return now < flow.backlog_until && !applied.covers(their_applied) && !stands_still();
    }
    // Whether the peer's counters name the same changes as ours. On a detour no run would show a fork, so the
    // peer's Interest must say that it has found none.
    [[nodiscard]] bool shares_history() const {
        return !stands_still() && (!detour || sending.wanted);
    }
    [[nodiscard]] bool carries_votes() const {
        return detour && detour->end.purpose == detour_purpose::votes;
    }
    // What the vectors of this session take.
    [[nodiscard]] std::size_t vector_bytes() const;
    // Whether runs of `origin` are wanted on this link.
    [[nodiscard]] bool wants(replica_id origin, replica_id self) const;
    // Whether a run that ends with that operation is wanted on this link, and neither sent nor there.
    [[nodiscard]] bool lacks(dot last, replica_id self) const {
        return known.at(last.replica) < last.counter && wants(last.replica, self);
    }
    // Whether runs of `origin` were asked for on this link.
    [[nodiscard]] bool asked_for(replica_id origin) const;
    // Notes who the peer is and what it has. `applied` and `log_end` are ours.
    void take_hello(const hello_message& hello, const version_vector& applied, log_index log_end);
    // Takes a new Interest. The cursor is then to be rewound to the first run that is lacked now.
    void take_interest(interest_message fresh);
    void take_ack(const ack_message& ack);
    // What grew since the last Ack, and whether somebody waits; nothing if nothing is worth telling.
    [[nodiscard]] std::optional<ack_message> make_ack(const version_vector& applied,
                                                      const version_vector& durable, bool waiting);
    // The same for a device.
    [[nodiscard]] std::optional<ack_message>
    make_ack(const std::shared_ptr<const acked_vectors>& now);
    [[nodiscard]] const version_vector& acked_applied() const {
        return acks.shared ? acks.shared->applied : acks.reported_applied;
    }
    // Asserts the states that a session can be in between two steps.
    void check_invariants() const;
};

} // namespace weft
