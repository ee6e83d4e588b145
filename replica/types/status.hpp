#pragma once
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/member_clocks.hpp"
#include "clock/version_vector.hpp"
#include "replica/types/area_status.hpp"
#include "replica/types/cache_status.hpp"
#include "replica/types/devices.hpp"
#include "replica/types/disk_status.hpp"
#include "replica/types/options.hpp"
#include "replica/types/pending.hpp"
#include "replica/types/snapshot_info.hpp"
#include "replica/types/state_digest.hpp"
#include "topology/members.hpp"
#include "topology/shape.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// How replication with one peer is going.
enum class peer_state : std::uint8_t {
    initializing, // not reached yet, or shaking hands
    catching_up,  // one side still lacks what the other had when they met
    active,       // streaming
    paused,       // by an operator
    blocked,      // one of its runs cannot be applied; see `error`
    failed,       // not reachable now; tried again with a growing delay
};
[[nodiscard]] std::string_view to_string(peer_state state);

// The lag of a peer over some time, sampled every second.
struct lag_summary {
    std::uint64_t seconds = 0; // for which there are samples
    double mean_ms = 0;
    double deviation_ms = 0;
    std::int64_t p50_ms = 0;
    std::int64_t p95_ms = 0;
    std::int64_t p99_ms = 0;
    std::int64_t max_ms = 0;
};

enum class lag_level : std::uint8_t { normal, warning, critical }; // by the bounds of the options
[[nodiscard]] std::string_view to_string(lag_level level);

// The part of the log that a member or an archive lacks.
struct missing_part {
    std::uint64_t operations = 0;
    std::uint64_t changes = 0; // an estimate where much is missing, and after a start
    std::uint64_t bytes = 0;   // an estimate where much is missing
};

// Over the last seconds.
struct link_rates {
    double bytes_in = 0; // each second
    double bytes_out = 0;
    double changes_in = 0;
    double changes_out = 0;
};

// What a member has yet to send over one link, in all areas that are open: docs/lines.md.
struct link_progress {
    std::string peer;                // its name
    std::uint64_t waiting_bytes = 0; // of changes, states and files, also those under way
    // What the link delivered in the last seconds in which data waited for it; 0 if that is not known.
    double bytes_per_s = 0;
    std::optional<std::int64_t> remaining_ms; // at that rate; nothing if it is not known
    bool pieces = false; // whether the link cuts frames into pieces; else no rate is measured
};

// The bytes of all links with one member, in both directions, without the headers of TCP, IP and TLS. Days
// and months are those of UTC. The counts outlive a restart only where a link is metered.
struct link_usage {
    std::string peer; // its name
    std::uint64_t today_bytes = 0;
    std::uint64_t month_bytes = 0;
};

// One peer in replica_status::peers: its link, its lag and its traffic.
struct peer_status {
    std::string name; // empty until its Hello came
    replica_id id{};  // 0 until its Hello came
    std::string url;  // as configured, or where it came from
    bool configured = false;
    peer_state state = peer_state::initializing;
    std::string error; // why it is blocked or failed
    // How long the peer has lacked something that is here. For a peer that is away or silent: at least the
    // time since it was last heard. In the status of the common area, the lag of a linked peer covers all
    // areas.
    std::int64_t lag_ms = 0;
    std::uint64_t lag_ops = 0;     // operations that are here and it has not acknowledged
    std::uint64_t lag_changes = 0; // the changes that hold these operations
    std::uint64_t lag_bytes = 0;   // the bytes of these changes in the log
    std::int64_t silent_ms = 0; // on its link: since it was heard, or on a quiet one, asked in vain
    lag_level lag = lag_level::normal;
    lag_summary lag_minute; // over the last minute
    lag_summary lag_hour;
    lag_summary lag_day;
    link_rates rates;
    // Unpacked bytes for each byte on the link, over both directions.
    double compression = 1;
    std::int64_t rtt_us = 0;    // of the last heartbeat; 0 if none yet
    std::uint64_t bytes_in = 0; // frames of all sessions with it
    std::uint64_t bytes_out = 0;
    std::uint64_t changes_in = 0;         // applied from it
    std::uint64_t changes_out = 0;        // sent to it
    std::uint64_t duplicate_runs = 0;     // arrived again
    std::int64_t digest_compared_ms = -1; // since digests were last compared; -1 for never
    bool digest_mismatch = false;         // it holds another state though it saw the same
    std::string digest_mismatch_keys;     // where, for people, once that is known
    bool other_rules = false; // it settles conflicts by other rules, so it may read other values
    std::uint64_t state_bytes_sent = 0;  // of a state transfer to it that is in progress
    std::uint64_t state_bytes_total = 0; // the size of that state; 0 if there is none
    bool stopped = false; // the state is `failed` because the peer has stopped cleanly
};

// The outcome of comparing two states at one version vector.
struct comparison {
    bool equal = false;
    std::string keys; // where they differ, for people; empty if that was not found in time

    bool operator==(const comparison&) const = default;
};

// The comparison of one peer's state with this replica's, or why there was none.
struct peer_verification {
    std::string peer; // its name, or its URL while that is not known
    replica_id id{};
    result<comparison> outcome;
    bool other_rules = false; // as in peer_status: it may read other values from an equal state
};

// The steps of a state transfer to this replica, in order.
enum class transfer_phase : std::uint8_t {
    receiving,
    waiting,     // for a snapshot of ours that is being written
    joining,     // with our state
    writing,     // the result, as a snapshot
    catching_up, // with what was written here meanwhile
};
[[nodiscard]] std::string_view to_string(transfer_phase phase);

// A peer's state on its way here, because no log reaches this replica any more.
struct transfer_status {
    std::string peer;
    transfer_phase phase{};
    std::uint64_t bytes = 0;
    std::uint64_t bytes_total = 0; // 0 until it is known
};

// These two name a snapshot, or consecutive runs of the log, that is kept. `why` is for people.
struct held_snapshot {
    snapshot_info what;
    std::string why;
};
// The runs [first, end) of the log, and why they are kept.
struct held_log {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    std::uint64_t bytes = 0;
    std::string why;
};

// The priority of a member that states none: see replica_options::priority.
inline constexpr std::uint32_t default_priority = 100;

// Settings of a member, from an operator or from the member itself. Fields that are not given stay as they
// are.
struct member_settings {
    std::optional<std::string> url = {};
    std::optional<std::string> region = {};
    std::optional<std::uint32_t> cost = {};
    std::optional<std::uint32_t> priority = {}; // higher is preferred as the primary
    std::optional<bool> observer = {};          // it never is, and does not vote
    std::optional<std::string> http = {};       // where programs reach it by HTTP
    // First drops all earlier settings, so that what the member states of itself holds again.
    bool reset = false;
    // The member holds only some areas. Only the member itself states this.
    std::optional<bool> partial = {};
    std::optional<bool> metered = {}; // its line; the same
};

// How this replica is connected with a member.
enum class member_state : std::uint8_t {
    self,
    linked,
    // There is no link with it, and changes go through others. Where cluster_status::knows_reach is false, it
    // may only be so by the plan: then `via` is empty.
    relayed,
    away,    // no working way leads to it
    removed, // for good
};
[[nodiscard]] std::string_view to_string(member_state state);

// A member of the cluster, as the list of members has it.
struct member_status {
    std::string name;
    std::string url; // where others reach it; empty if it only dials
    std::string region;
    std::uint32_t cost = 1;                    // of its links, relative to others
    std::uint32_t priority = default_priority; // to be the primary
    bool observer = false;                     // it never is, and does not vote
    bool votes = false;                        // for a primary
    std::string http;                          // where programs reach it; empty: nowhere
    member_state state{};
    std::vector<replica_id> ids; // under which it wrote
    std::int64_t heard_ms = -1;  // since it was last heard on a link; -1 if it never was
    std::uint64_t lag_ops = 0;   // operations that a linked one has not confirmed
    // The bytes of log that this replica keeps because the member has not confirmed them as durable.
    std::uint64_t kept_bytes = 0;
    bool relays = false;  // the plan sends changes of others through it
    bool partial = false; // it holds only some areas
    // If the plan links this partial member with a single full member: the name of that full member.
    std::string depends_on = {};
    bool metered = false;                     // its line
    std::string via = {};                     // of a relayed one: the first member on the way
    lag_level lag = lag_level::normal;        // of a relayed one: the worst on the way
    bool stopped = false;                     // it is away because it has stopped cleanly
    std::vector<std::string> other_urls = {}; // where others reach it beside `url`

    // What a plan needs to know about it.
    [[nodiscard]] member planned() const {
        return {name, url, region, cost, false, votes, partial, metered};
    }
};

// What replica::cluster gives: the members, and the plan that links them.
struct cluster_status {
    // The id of the list of members. A replica with another id belongs to another cluster.
    std::uint64_t id = 0;
    plan_shape shape;
    std::vector<member_status> members; // by name; empty before anybody joined, or a plan was set
    // The links over which changes pass now, by the names of their ends in order. They need not be planned.
    std::vector<planned_link> open_links = {};
    // Whether `open_links` has the links between others. A partial or metered member usually lacks them.
    bool knows_links = false;
    // Whether every member that is gone is `away`. False on a metered member that has not asked its neighbour
    // lately (replica::ask_cluster).
    bool knows_reach = false;
    // The members that last ran a release before 0.6.0, while `shape.root` is tree_root::waits.
    std::vector<std::string> root_waits_for = {};
};

// A member that this replica has no link with: replica_status::distant.
struct distant_member {
    std::string name;
    member_state state{}; // relayed or away; this field and the next three are as in member_status
    std::string via = {};
    lag_level lag = lag_level::normal;
    bool stopped = false;
    bool metered = false; // its line or this member's, so that its absence is no warning
};

// How far the archive has come with what is here.
struct archive_status {
    std::string place; // its URL
    // The archive has all that was here at this time; 0 if that is not known yet.
    std::uint64_t complete_ms = 0;
    missing_part waiting;               // to be copied
    std::string error;                  // why the last try failed; empty if it did not
    std::uint64_t failing_since_ms = 0; // Unix milliseconds
    // What this member found in any area when it compared itself with the archive; the first few, for people.
    std::vector<std::string> missing = {}; // runs that the archive lost, and no member could bring
    std::vector<std::string> gaps = {}; // runs that no member had for it; a backup has their result
    std::vector<std::string> only_there = {}; // changes that this member lacks, and cannot fetch
    // From this time on it is `late`, unless it advances. It is three intervals behind then.
    std::uint64_t late_from_ms = 0;
    bool late = false;
};
// What the archive has of this replica's log.
struct archived_part {
    version_vector upto;
    archive_status status;
};

// The backup that is being made, or the last one since the start.
struct backup_status {
    std::string name;
    std::string kind;
    std::string place;
    bool under_way = false;
    std::string doing;              // for people
    std::uint64_t done_bytes = 0;   // the part of `all_bytes` that is done
    std::uint64_t all_bytes = 0;    // before compression; 0 while that is not known
    std::uint64_t stored_bytes = 0; // written to the archive
    std::uint64_t reused_bytes = 0; // that the archive had already
    std::uint64_t begun_ms = 0;     // Unix milliseconds
    std::uint64_t ended_ms = 0;
    std::uint64_t moment_ms = 0; // the moment that the backup stands for
    std::string note;            // where the backup departs from the request
    std::string error;           // why it failed, or what it waits for
    std::uint64_t areas = 0;     // backed up so far, beside the common one
    bool scratch = false;        // as in backup_options
};

// How well backups protect the data. It outlives a restart.
struct backup_record {
    // When the newest backup was made, in Unix milliseconds; 0 if there is none. With a schedule it is the
    // newest one of any member at the schedule's place. Otherwise it is this member's, or one in its archive.
    std::uint64_t newest_ms = 0;
    // From this time on the schedule is `late`: it has missed a whole interval. 0 without a schedule.
    std::uint64_t late_from_ms = 0;
    bool late = false;
    std::string error = {};            // why the schedule cannot make a backup
    std::uint64_t verified_ms = 0;     // when the schedule last verified the backups; 0: never
    std::string damage = {};           // what it found then
    bool verification_is_late = false; // none has come to its end for two of its periods
};

// Presence and messages, since the replica or the area was opened.
struct presence_status {
    std::uint64_t members = 0; // that are present now
    std::uint64_t messages_published = 0;
    std::uint64_t messages_received = 0;
    std::uint64_t messages_dropped = 0; // before a slow link had them
};

// An index, as this member keeps it.
struct index_status {
    std::string prefix;
    std::string field;
    bool ready = false;       // else it is being built, and queries do without it
    bool finds_field = false; // some object has the field
    std::uint64_t entries = 0;
    std::uint64_t memory_bytes = 0; // about; keys and values share their bytes with the state
};

// What replica::status gives. It is a copy, and does not change.
struct replica_status {
    std::string name;
    replica_id id{};
    replica_id predecessor{};
    std::string cluster;
    std::string region;
    sync_policy sync{};
    std::uint64_t objects = 0;
    version_vector vector; // applied
    version_vector durable;
    state_digest digest;
    std::uint64_t state_bytes = 0;
    std::uint64_t state_bytes_max = 0;
    std::uint64_t buffer_bytes_max = 0; // the budget for the buffers below
    std::uint64_t log_tail_bytes = 0;   // the newest runs of the log
    std::uint64_t sending_bytes = 0;    // handed to links, and not sent yet
    std::uint64_t vector_bytes = 0;     // the version vectors that peers sent
    std::uint64_t arriving_bytes = 0;   // frames that are not whole yet, and held_back_bytes
    missing_part only_here;             // what no other member and no archive has confirmed
    std::optional<archive_status> archive;
    std::optional<backup_status> backup;
    std::uint64_t log_bytes = 0;
    std::uint64_t log_runs = 0;
    std::vector<held_snapshot> snapshots; // oldest first
    bool snapshot_under_way = false;
    std::uint64_t snapshot_bytes_written = 0; // of that
    std::uint64_t log_bytes_since_snapshot = 0;
    std::uint64_t log_first = 0; // the oldest run kept
    std::uint64_t log_bytes_max = 0;
    std::vector<held_log> log_held;          // all of it, oldest first
    version_vector floor;                    // operations up to it may be missing in the log
    std::optional<transfer_status> transfer; // in progress
    std::uint64_t held_back_runs = 0;
    std::uint64_t held_back_bytes = 0;
    // Bounded counters on which earlier ids of this replica have rights that it may not spend before an
    // operator claims them: replica::claim_rights.
    std::uint64_t unclaimed_counters = 0;
    std::uint64_t known_ids = 0;     // replica ids; none is ever retired
    std::uint64_t known_ids_max = 0; // no more ids than this are taken
    std::int64_t digest_compared_ms = -1;
    bool digest_mismatch = false;
    std::uint64_t writers_waiting = 0; // callers of transact, for the log to keep up
    std::uint32_t format_level = 0;    // that the readers of this area need
    // Members and devices that may run 0.6.0, and so keep areas from rising to level 8. At most 100 devices.
    std::vector<std::string> level_held_by;
    bool awaits_state = false; // it started empty, and the state of its peers is not here yet
    bool disk_full = false;    // writes that add data are refused until there is space
    bool clock_ahead = false;  // this replica is one of `clocks_ahead`
    std::vector<weft::clock_ahead> clocks_ahead; // members whose writes win over later ones
    std::uint64_t clock_behind_ms = 0;           // this machine's clock, where most others say so
    // Clocks that differ from this machine's, where no majority says which one is right.
    std::vector<clock_difference> clocks_differ;
    std::uint64_t conflicts = 0;               // open now
    std::uint64_t conflicts_waiting = 0;       // that wait for a person
    std::uint64_t conflicts_failing = 0;       // in which a rule applies, and a strategy failed
    std::uint64_t conflicts_out_of_bounds = 0; // whose value is outside a rule's bound
    std::uint64_t rules = 0;
    std::uint64_t rules_version = 0; // 0: there are none
    std::uint64_t audit_bytes = 0;
    std::vector<peer_status> peers;
    std::string area;  // that this status is of; empty for the common one
    area_totals areas; // in the status of the common area
    presence_status presence;
    std::uint64_t expired_objects = 0; // hidden, and not removed yet; `objects` does not count them
    std::vector<index_status> indexes;
    std::string
        expiry_waits; // why expired objects are not removed; empty if nothing keeps them long
    // The states of all areas that are in memory, and their limit: replica_options::memory_bytes_max, or what
    // the system has left. 0: there is none.
    std::uint64_t memory_bytes = 0;
    std::uint64_t memory_bytes_max = 0;
    // By the names of the linked peers. Only in the status of the common area, and not inside a transaction.
    std::vector<link_progress> links = {};
    // For people: an address of replica_options::join has never answered, or leads to another cluster; or
    // this member has not joined yet.
    std::vector<std::string> join_warnings = {};
    std::vector<link_usage> usage = {};          // by name; given where `links` is
    std::vector<std::string> metered_peers = {}; // their absence is no warning
    std::string dir_key_name = {}; // the public name of the directory's key; empty: not encrypted
    device_totals devices = {};    // in the status of a member's common area
    std::optional<own_device_status> device = {}; // in the status of a device itself
    attachment_traffic attachments = {};          // of all areas, in the status of the common one
    // Damage in a file that was found after the start, with its place and the remedy; else empty.
    std::string damage = {};
    std::optional<cache_status> cache = {}; // nothing with `unlimited_cache`
    // By name: the listed members that are relayed, and those that are away and not in `peers`. It lacks
    // those that are only relayed by the plan.
    std::vector<distant_member> distant = {};
    // By name: the members that have other conflict rules, and so may read other values. It covers those that
    // are linked or relayed, and senders of bundles; in an area only linked ones. See also `devices`.
    std::vector<std::string> other_rules = {};
    std::uint64_t rules_revision = 0; // 0 unless the rules are stored in the cluster
    // For people: what is wrong with the stored rules, such as a missing function. Only in the common area.
    std::vector<std::string> rule_warnings = {};
    // On a full member: the full members that it reaches only through partial ones. The areas that those do
    // not hold are not exchanged with them.
    std::vector<std::string> behind_partial = {};
    disk_status disk = {};                     // given where `links` is
    std::optional<backup_record> backups = {}; // nothing without a schedule, until a backup is made
    bool awaits_archive = false; // it started empty, and its archive has not said yet whose it is
    // It started empty, and its archive has data that it lacks. Writes are refused, and
    // `awaits_state` is set, too.
    bool awaits_restore = false;

    // The first member on the way to a relayed one; else empty.
    [[nodiscard]] std::string way_to(std::string_view member) const;
};

} // namespace weft
