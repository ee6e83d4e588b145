#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "replica/primary/cluster_view.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/primary_status.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

// The events that go into election_core, and the effects that come out of it.
namespace weft {

// The callback of a caller that waits. The election only carries it, from an event to an answer_caller.
using election_callback = std::function<void(result<void>)>;

// A request to the primary that a caller on this replica waits for.
struct pending_request {
    primary_request what;
    instant until; // when it times out
    election_callback callback;
    std::uint64_t failed_before = 0; // primary_record::failed when it was made
};

// Which jobs of the primary may run. Each value includes those before it.
enum class jobs_allowed : std::uint8_t { none, fenced, all };

// ---- events

struct election_started {};
// The election stops for good. `cleanly`: a possible successor is asked to take over at once.
struct election_stopped {
    bool cleanly = false;
};
// The time of set_election_timer has come.
struct election_due {};
struct cluster_changed {
    cluster_view view;
};
struct raft_received {
    session_id session{};
    raft_message what;
};
// The write of store_votes has ended.
struct votes_stored {
    std::uint64_t version = 0;
    hard_state what;
    result<void> outcome;
};
// A job is about to be added, or was added or removed, or has ended.
struct jobs_updated {};
// The wait of await_member or await_voters has ended.
struct member_awaited {
    std::uint64_t number = 0;
    result<void> outcome;
};
// Whether this member can do the work of the primary.
struct own_fitness {
    fitness level = fitness::fit;
    std::string why = {};

    bool operator==(const own_fitness&) const = default;
};

// These five are the calls of the same names in replica/member/elector.hpp.
struct enable_called {
    primary_settings settings;
    bool again = false;
    result<void> possible; // whether the replica's core could write a new group now
    election_callback callback;
};
struct request_called {
    primary_request what;
    std::int64_t timeout_ms = 0;
    election_callback callback;
};
struct leave_called {
    election_callback callback;
    bool closes = false; // the replica is about to close
};
struct confirm_called {
    std::uint64_t fencing_token = 0;
    std::int64_t timeout_ms = 0;
    election_callback callback;
};
struct note_called {
    std::string text;
    bool in_progress = false; // the runbook has not ended
    election_callback callback;
};

// Each of the following events is the reply to one effect, which names it.
struct election_resumed {};
struct number_drawn {
    std::uint64_t number = 0;
};
struct links_polled {
    std::vector<linked_member> links;
    version_vector applied;
    std::map<std::string, instant> answered = {}; // as in cluster_view
};
struct operation_polled {
    dot last_operation;
};
struct registration_polled {
    std::optional<consent> wanted; // as in the effect
    instant writes_from;           // member_registration::writes_from
};
struct consent_written {
    std::optional<consent> what;
    result<void> outcome;
};
struct record_copied {
    primary_record what;
    result<void> outcome;
};
struct request_submitted {
    pending_request request;
    result<void> outcome;
};

// The clocks and gauges that come with every event.
struct election_readings {
    instant now;
    std::uint64_t wall_ms = 0;
    std::uint64_t busy_us = 0; // for how long the loop has been busy with this replica, in all
    log_index log_end{};
    log_index durable_end{};
    std::size_t jobs_running = 0;
    jobs_allowed jobs = jobs_allowed::none;
};

struct election_event {
    election_readings readings;
    std::variant<election_started, election_stopped, election_due, cluster_changed, raft_received,
                 votes_stored, jobs_updated, member_awaited, own_fitness, enable_called,
                 request_called, leave_called, confirm_called, note_called, election_resumed,
                 number_drawn, links_polled, operation_polled, registration_polled, consent_written,
                 record_copied, request_submitted>
        what;
};

// ---- effects without an immediate reply

struct send_raft {
    session_id session{};
    raft_message what;
};
// Writes the vote file in the background. votes_stored comes later.
struct store_votes {
    std::uint64_t version = 0;
    hard_state what;
};
// Writes a member's request into the replicated data, or removes it. A failure is ignored.
struct write_request {
    std::string member;
    std::optional<primary_request> what;
};
// Waits for a member in all areas. member_awaited comes later.
struct await_member {
    std::uint64_t number = 0;
    std::string name;
    peer_wait what{};
    instant until;
};
// Waits until a majority of these voters has this member's changes on disk, in all areas. member_awaited
// comes later.
struct await_voters {
    std::uint64_t number = 0;
    std::vector<std::string> names;
    instant until;
};
// These three are the calls of primary_jobs.
struct allow_jobs {
    std::uint64_t fencing_token = 0;
    jobs_allowed which = jobs_allowed::all;
};
struct forbid_jobs {
    std::int64_t within_ms = 0;
};
struct renew_jobs {
    instant lease_end;
};
// Readers may take this replica for the primary until then.
struct publish_lease {
    instant end;
};
struct publish_primary {
    primary_status status;
    std::optional<log_event>
        logged;            // after the status is readable, and before subscribers are notified
    bool notifies = false; // subscribers are notified
};
struct answer_caller {
    election_callback callback;
    result<void> outcome;
};
// Replaces the earlier time. instant::never() cancels the timer.
struct set_election_timer {
    instant when;
};

// ---- effects with an immediate reply

// Reply: election_resumed. Always the last effect of its step.
struct resume_election {};
// Reply: number_drawn.
struct draw_number {};
// Reply: links_polled.
struct poll_links {};
// Reply: operation_polled.
struct poll_operation {};
// Asks from when on this replica may write the consent that it wants. Reply: registration_polled.
struct poll_registration {
    std::optional<consent> wanted;
};
// Writes this replica's consent into the replicated data, or removes it. Reply: consent_written.
struct write_consent {
    std::optional<consent> what;
};
// Writes the record into the replicated data. Reply: record_copied.
struct copy_record {
    primary_record what;
};
// Writes a caller's request into the replicated data. Reply: request_submitted.
struct submit_request {
    pending_request request;
};

using election_effect =
    std::variant<log_event, send_raft, store_votes, write_request, await_member, await_voters,
                 allow_jobs, forbid_jobs, renew_jobs, publish_lease, publish_primary, answer_caller,
                 set_election_timer, resume_election, draw_number, poll_links, poll_operation,
                 poll_registration, write_consent, copy_record, submit_request>;

} // namespace weft
