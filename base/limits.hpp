#pragma once
#include <cstddef>
#include <cstdint>

// Every bound of weft. Keys, values and depth are checked when a caller makes an operation. A join is not
// checked: what legal operations add up to is always legal.
namespace weft::limits {

// One operation, at the writer.
inline constexpr std::size_t key_bytes_max = 1024;
inline constexpr std::size_t field_bytes_max = 1024;      // of one field name
inline constexpr std::size_t value_bytes_max = 1U << 20U; // 1 MiB
inline constexpr std::size_t map_depth_max = 16;          // fields in a path, below its key
inline constexpr std::size_t json_depth_max = 64;  // arrays and objects inside one JSON value
inline constexpr std::size_t name_bytes_max = 64;  // member, cluster and region names
inline constexpr std::size_t url_bytes_max = 1024; // of a member, as it says in Hello

// One transaction.
inline constexpr std::size_t change_operations_max = 100'000;
inline constexpr std::size_t change_bytes_max = 8U << 20U; // encoded

// One run: closed at the first of these, but always holds at least one change.
inline constexpr std::size_t run_bytes_target = 256U << 10U;
inline constexpr std::uint64_t run_operations_target = 65'536; // when a run is closed
inline constexpr std::uint64_t run_operations_max = 200'000;   // in a run that is read
inline constexpr std::size_t run_bytes_max = 16U << 20U;       // encoded or decoded

// Frames and messages.
inline constexpr std::size_t frame_header_bytes = 8;
inline constexpr std::size_t frame_bytes_max = 20U << 20U;     // body
inline constexpr std::size_t batch_bytes_target = 256U << 10U; // of the runs in one message
inline constexpr std::uint64_t message_words_max = frame_bytes_max / 8 + 1024; // traversal limit
inline constexpr int message_nesting_max = 16;            // depth of Cap'n Proto pointers
inline constexpr std::uint32_t message_segments_max = 64; // Cap'n Proto segments
inline constexpr std::size_t vector_entries_max = 65'536; // replica ids in one vector

// Bundles (replica/types/bundle.hpp).
inline constexpr std::uint64_t held_bundles_bytes_max = 256U << 20U; // on disk, waiting for others
// How much of the log one bundle holds, or a little more.
inline constexpr std::size_t bundle_bytes_target = 4U << 20U;

// Sessions.
inline constexpr std::size_t peers_max = 1'000;        // sessions at once, dialed and accepted
inline constexpr std::size_t credit_bytes = 4U << 20U; // sent and not yet taken by the peer
// A link closes when more than this is queued for it.
inline constexpr std::size_t link_queue_bytes_max = 2 * credit_bytes + frame_bytes_max;
// Runs that wait in memory for their causes.
inline constexpr std::size_t held_back_runs_max = 100'000;
// Runs that a linked peer still lacks stay in memory, up to log_tail_bytes_max. Of the other runs the newest
// stay, up to log_tail_bytes_kept.
inline constexpr std::size_t log_tail_bytes_max = 32U << 20U;
inline constexpr std::size_t log_tail_bytes_kept = 4U << 20U;
// While a link and its session open, each answer of the peer may take handshake_ms_max. All layers of the
// link together (proxy, TLS, WebSocket) may take whole_handshake_ms_max.
inline constexpr std::uint32_t handshake_ms_max = 5'000;
inline constexpr std::uint32_t whole_handshake_ms_max = 20'000;
// The program of an exec: link may take so long until its Hello, because it logs in first.
inline constexpr std::uint32_t program_start_ms_max = 60'000;
// The longest pause between two dials after a refused login.
inline constexpr std::uint32_t login_pause_ms_max = 900'000;
// The longest pause before the program of an exec: link is run again, if it keeps ending at once.
inline constexpr std::uint32_t program_pause_ms_max = 60'000;
// After idle links were cut, the time between keep-alives shrinks, but not below this.
inline constexpr std::uint32_t shortened_keep_alive_ms_min = 5'000;
// A listener with TLS or WebSockets closes a connection that sends nothing for this long.
inline constexpr std::uint32_t first_byte_ms_max = 3'000;
inline constexpr std::size_t listener_handshakes_max =
    32; // connections that agree on keys at the same time
// A link is given up when the peer takes nothing of what it was sent for this long.
inline constexpr std::uint32_t stall_ms_max = 30'000;
// A link is given up when a frame arrives more slowly than this. Otherwise the frame could hold its place in
// the memory budget for ever.
inline constexpr std::size_t link_bytes_per_s_min = 32U << 10U;
// How long a frame of that size may take to arrive.
constexpr std::int64_t frame_ms_max(std::size_t frame_bytes) {
    return stall_ms_max + static_cast<std::int64_t>(frame_bytes * 1'000 / link_bytes_per_s_min);
}
// When frames that are still arriving have used up their memory budget, every link may still hold this much
// of a frame. One link alone may read a larger frame, for this long while others wait
// (transport/arrivals.hpp).
inline constexpr std::size_t link_arriving_bytes_min = 16U << 10U;
// How long that one link may read while others wait.
inline constexpr std::uint32_t favored_ms_max = 10'000;
inline constexpr std::uint32_t heartbeat_ms = 1'000;   // between two heartbeats on a link
inline constexpr std::uint32_t silence_ms_max = 5'000; // then a link counts as lost
// Host names that are looked up at the same time.
inline constexpr std::size_t name_lookups_max = 64;
// The wait before a peer is dialed again doubles with each failure, from backoff_ms_min to backoff_ms_max.
inline constexpr std::uint32_t backoff_ms_min = 50;
inline constexpr std::uint32_t backoff_ms_max = 5'000;
// A command that needs a peer waits this long for the peer's first answer.
inline constexpr std::uint32_t first_answer_ms_max = backoff_ms_max + 1'000;
// An Ack follows a change of the applied or the durable vector after this time, or earlier if it returns
// enough credit.
inline constexpr std::uint32_t ack_delay_ms = 250;
// A peer may say that somebody there waits for acknowledgements. For this long after that they are sent at
// once.
inline constexpr std::uint32_t ack_at_once_ms = 1'000;
inline constexpr std::uint32_t repair_ms = 300; // then a missing cause is asked for again
// How long a close waits for peers and the archive to get the last changes, unless the application sets
// another time.
inline constexpr std::uint32_t close_ms_max = 5'000;

// Checks whether the states of two replicas are equal (replica/links/checks.hpp).
inline constexpr std::size_t checks_max = 4; // at the same time; each holds a copy of the state
// How long one check may take.
inline constexpr std::uint32_t check_ms_max = 60'000;
// How long a check of `weft verify` may wait for its turn, here and at the peer.
inline constexpr std::uint32_t check_queue_ms_max = 600'000;
inline constexpr std::uint32_t mismatch_check_ms = 10'000; // between checks that heartbeats cause
// The search for the keys that differ.
inline constexpr std::size_t digest_ranges_max = 16;    // parts of the keyspace in one message
inline constexpr unsigned digest_narrow_steps_max = 64; // messages

// Areas.
inline constexpr std::size_t areas_max = 100'000;   // that one member holds
inline constexpr std::size_t change_areas_max = 64; // that one transaction names
// An unused area leaves the memory after area_idle_ms; after area_idle_ms_min while many areas are open.
inline constexpr std::int64_t area_idle_ms = 30'000;
inline constexpr std::int64_t area_idle_ms_min = 2'000;
// With more open areas than this, area_idle_ms_min applies.
inline constexpr std::size_t areas_open_many = 256;
inline constexpr std::size_t areas_open_max = 2'048; // beyond these, areas leave the memory at once
// An area that takes more memory stays open, because reading it again would hold up the loop.
inline constexpr std::uint64_t area_stays_bytes = 4U << 20U;
// An area's snapshot is due when its log has grown by this much, and also by the size of its state.
inline constexpr std::uint64_t area_snapshot_log_bytes = 128U << 10U;
// How much of an area's newest runs stays in memory, beside the runs that a linked peer still lacks.
inline constexpr std::size_t area_tail_bytes = 64U << 10U;
inline constexpr std::size_t areas_catching_up_max = 32; // at the same time, on one link
// How long one part of a change waits for its parts in other areas.
inline constexpr std::int64_t parts_wait_ms = 10'000;
// For this many changes in several areas a member remembers where their parts are.
inline constexpr std::size_t joint_changes_kept = 8'192;

// The election of a primary.
inline constexpr std::size_t voters_max = 7;
inline constexpr std::size_t raft_content_bytes_max = 24U << 10U; // what the voters agree on
// The same with the list of voters, as it is sent and stored.
inline constexpr std::size_t raft_entry_bytes_max = raft_content_bytes_max + (2U << 10U);
inline constexpr std::size_t failovers_kept = 10;            // elections that the status lists
inline constexpr std::size_t runbook_bytes_max = 12U << 10U; // with its progress

// The map of working links (docs/topologies.md).
inline constexpr std::int64_t away_ms = 5'000; // then a member that no way leads to is away
// So long after a member was last heard, all its neighbours have withdrawn their unmetered links with it.
inline constexpr std::int64_t withdrawal_ms = silence_ms_max + 2 * heartbeat_ms;
inline constexpr std::int64_t map_batch_ms = 250; // between two frames of the map on a link
inline constexpr std::int64_t map_forget_ms =
    60'000; // then the record of an unreached process is dropped
// A metered member waits this long for its neighbour to say who is reached.
inline constexpr std::int64_t map_answer_ms_max = 5'000;
inline constexpr std::size_t map_batch_bytes = 256U << 10U; // of others' records in one frame
inline constexpr std::size_t map_records_max = 16'384;      // in a map
inline constexpr std::size_t map_links_max =
    2 * peers_max * peers_max; // in all its records together
inline constexpr std::size_t view_members_max =
    16'384; // that a partial or metered member is told of
inline constexpr std::size_t record_links_max = 3 * view_members_max; // with recent removals
static_assert((3 * record_links_max + view_members_max) * (name_bytes_max + 10) +
                  17 * map_records_max + map_batch_bytes <
              frame_bytes_max);
// A member that is missing is searched for after so long.
inline constexpr std::int64_t search_after_ms = 2'000;
// The same from or to a metered line.
inline constexpr std::int64_t metered_search_after_ms = 60'000;
// Between the first dials of a search, in a group with at most half of the full members.
inline constexpr std::int64_t search_hurried_ms = 500;
// Between the later dials of such a group.
inline constexpr std::int64_t search_calm_ms = 5'000;
// Between the dials of a search in a larger group.
inline constexpr std::int64_t search_majority_ms = 30'000;

// Presence and messages (docs/presence.md).
inline constexpr std::size_t presence_entries_max = 64;      // of one member
inline constexpr std::size_t presence_bytes_max = 8U << 10U; // their names and contents together
inline constexpr std::size_t presence_name_bytes_max = 256;  // of an entry, and of a topic
inline constexpr std::int64_t presence_ms = 10'000;          // then a member's newest step vanishes
inline constexpr std::int64_t presence_repeat_ms = 2'000;    // between two steps of an idle member
inline constexpr std::int64_t presence_remembered_ms = 600'000; // the number of a vanished step
// A replica keeps the newest step of this many processes, and tracks the messages of as many.
inline constexpr std::size_t presence_lives_max = 4'096;
inline constexpr std::size_t published_bytes_max = 64U << 10U; // the text of one message
// Messages wait for slow links up to this age and this size in memory. The same size may wait for one
// callback.
inline constexpr std::int64_t message_age_ms_max = 10'000;
// A message or step waits at most this long for the writes that its sender made before it. Then it is
// dropped.
inline constexpr std::int64_t earlier_writes_wait_ms = 60'000;
// The memory for messages that wait for slow links, or for one callback.
inline constexpr std::size_t messages_waiting_bytes_max = 8U << 20U;
inline constexpr std::size_t message_gaps_max = 256; // in the numbers that came of one publisher
// A frame is filled with this many bytes of steps, and then with as many bytes of messages.
inline constexpr std::size_t presence_batch_bytes = 64U << 10U;
// A peer's frame with more bytes of steps and messages is refused.
inline constexpr std::size_t presence_frame_bytes_max = 256U << 10U;
// A link gets no further frame while frames that cost presence_credit_bytes are in flight. A frame costs the
// size of its records plus presence_frame_cost_bytes, which also bounds the number of small frames.
inline constexpr std::size_t presence_credit_bytes = 16U << 10U;
inline constexpr std::size_t presence_frame_cost_bytes = 1U << 10U;
static_assert(silence_ms_max + 2 * presence_repeat_ms < presence_ms,
              "a step takes another way before a lost link lets its member vanish");
static_assert(2 * presence_batch_bytes + 2 * presence_bytes_max + published_bytes_max +
                  16 * peers_max + (4U << 10U) <=
              presence_frame_bytes_max);

// Conflicts. One with more siblings than a resolver may get, or larger ones, waits for a person.
inline constexpr std::size_t siblings_max = 1'000;
inline constexpr std::size_t sibling_bytes_max = 8U << 20U; // all siblings together
inline constexpr std::size_t checked_siblings_max = 7; // that check_resolver tries in every order
inline constexpr std::size_t strategies_max = 16;      // in a chain
inline constexpr std::size_t strategy_reason_bytes_max = 1'024; // its reason for not deciding
inline constexpr std::size_t rules_max = 1'000;                 // conflict rules of one replica
// The decisions of new rules that go into the audit trail at once.
inline constexpr std::size_t audits_at_once_max = 10'000;
// The conflicts, with their values, that subscribers get when the rules change.
inline constexpr std::size_t rule_events_bytes_max = 32U << 20U;
inline constexpr std::size_t who_bytes_max = 256; // the name of the person who settled a conflict

// A clock that nobody confirms must have run evenly for this long before it ends objects.
inline constexpr std::int64_t expired_kept_ms = 3'600'000;
// The default for how long expired objects stay hidden while a holder of their area is away.
inline constexpr std::uint64_t expired_wait_ms_max = 30 * std::uint64_t{86'400'000};
inline constexpr std::int64_t expiry_poll_ms = 1'000; // between searches for objects to remove
// Between two searches for increments that a write has replaced.
inline constexpr std::int64_t tombstone_poll_ms = 1'000;

// The audit trail. It drops whole segments when they are too old or the trail is too large.
inline constexpr std::size_t audit_value_bytes_max = 256; // of a larger value only a hash is kept
inline constexpr std::size_t audit_siblings_max = 64; // kept with an entry; the others are counted
inline constexpr std::size_t audit_entry_bytes_max = 1U << 20U; // one encoded entry
inline constexpr std::size_t audit_segment_bytes = 1U << 20U;   // then a new file begins
// The size and the age that a replica starts with; the application may choose others.
inline constexpr std::uint64_t audit_bytes_max = 64U << 20U;
// The default age at which entries are dropped: 90 days.
inline constexpr std::uint64_t audit_age_ms_max = 90ULL * 24 * 3'600'000;
// The least that the application may choose.
inline constexpr std::uint64_t audit_bytes_min = 2 * audit_segment_bytes;
inline constexpr std::uint64_t audit_age_ms_min = 3'600'000; // the least age: one hour
// A new segment begins at least this often within the greatest age, if there are entries for it.
inline constexpr std::uint64_t audit_segments_an_age = 8;
// Between two searches for segments that are too old.
inline constexpr std::uint64_t audit_poll_ms = 600'000;
static_assert(audit_poll_ms < audit_age_ms_min && audit_age_ms_min <= audit_age_ms_max &&
              audit_bytes_min <= audit_bytes_max);
inline constexpr std::size_t audit_page_entries = 1'000; // in one answer
// Entries that wait in memory while the disk takes none.
inline constexpr std::size_t audit_waiting_max = 10'000;
// A strategy that takes strategy_ms_slow is reported, at most once in strategy_slow_report_ms.
inline constexpr std::int64_t strategy_ms_slow = 20;
inline constexpr std::int64_t strategy_slow_report_ms = 600'000;

// Clocks.
inline constexpr std::uint64_t clock_drift_ms_max = 60'000;
// For applications that persist a ceiling of their stamps (clock/hlc.hpp): how far a new ceiling is ahead of
// the newest stamp.
inline constexpr std::uint64_t clock_ceiling_ms = 5'000;
// The ceiling is raised when the newest stamp is this close to it.
inline constexpr std::uint64_t clock_ceiling_left_ms = 1'000;
// Members whose clocks are ahead (clock/member_clocks.hpp).
inline constexpr std::size_t clocks_ahead_max = 100; // in one report to a peer
// What other members report of them is forgotten after this time.
inline constexpr std::int64_t clock_hearsay_ms_max = 10'000;

// Open files of the process. Every connection leaves this many free for the replica's own files.
inline constexpr std::size_t files_for_disk = 32;
// A connection that a listener accepts leaves these free, too: for links that the replica dials, and for its
// operator.
inline constexpr std::size_t files_for_owner = 96;
// Between two reports of refused connections.
inline constexpr std::int64_t refused_report_ms = 60'000;

// The log.
inline constexpr std::size_t segment_bytes_target = 64U << 20U;
inline constexpr std::uint32_t sync_interval_ms = 20;         // sync policy `interval`
inline constexpr std::uint32_t lazy_sync_interval_ms = 5'000; // sync policy `none`

// While something changes, a replica notes its vector this often. A restore to a time is no more exact.
inline constexpr std::uint32_t mark_ms = 1'000;

inline constexpr std::size_t reverted_keys_listed_max = 10'000; // that a dry run of a revert lists

// Snapshots.
inline constexpr std::size_t snapshot_chunk_bytes = 256U << 10U; // of objects, before compression
inline constexpr std::size_t snapshots_kept = 2;           // the newest, and one to fall back on
inline constexpr std::uint32_t snapshot_retry_ms = 60'000; // after one that failed
// Between two searches for log that may be dropped.
inline constexpr std::uint32_t log_cut_ms = 1'000;
// After a start the replica keeps its log this long for members that wrote once and are not back yet.
inline constexpr std::int64_t members_return_ms = 600'000;

// State transfer.
inline constexpr std::uint64_t transfer_window_bytes = 4U << 20U; // asked for ahead of what came
// Small, so that slow links stay alive.
inline constexpr std::size_t transfer_chunk_bytes = 32U << 10U;
// The reader asks another peer when nothing came for this long. The sender does not keep its snapshot for a
// transfer when nobody asked for more of it for this long.
inline constexpr std::uint32_t transfer_stall_ms = 10'000;
// After a snapshot was sent, the sender keeps it and the log after it this long, until the peer has joined
// it.
inline constexpr std::int64_t transfer_pin_ms_max = 600'000;
// The same after the link was lost in the middle of a transfer, until the peer comes back for the rest.
inline constexpr std::int64_t transfer_return_ms_max = 600'000;
// A replica that lost the end of its log gets it back from a peer. Until then it gives that peer no state of
// its own, unless nothing came from there for this long.
inline constexpr std::int64_t lost_end_wait_ms = 30'000;
// A peer whose state was damaged is not asked again for this long.
inline constexpr std::int64_t bad_state_ms = 60'000;

// When snapshots are made, and how large the log gets: the application may choose others.
inline constexpr std::uint64_t snapshot_log_bytes = 128U << 20U;
inline constexpr std::uint64_t snapshot_interval_ms = 3'600'000; // one hour
// Up to this size the log is kept for members that have not confirmed it.
inline constexpr std::uint64_t log_bytes_max = std::uint64_t{1} << 30U;
// For an application that sets none, on a small disk: a snapshot is made when the log has grown by a 16th of
// the disk, and the log may take a quarter of the disk.
inline constexpr std::uint64_t disk_per_snapshot_log = 16;
inline constexpr std::uint64_t disk_per_log = 4; // the log may take a quarter
// The log that is kept for other members leaves this much of the disk free, or a 16th of the disk if that is
// less.
inline constexpr std::uint64_t disk_reserve_bytes = 256U << 20U;
// Writes that add data leave a 32nd of the disk free, within these bounds, so that deletions still work.
inline constexpr std::uint64_t disk_per_deletion_reserve = 32;
inline constexpr std::uint64_t deletion_reserve_bytes_min = 256U << 10U; // or an 8th of the disk
inline constexpr std::uint64_t deletion_reserve_bytes_max = 64U << 20U;  // on large disks
// When half of that reserve is used, a change has to delete at least so many keys, or so many bytes.
inline constexpr std::uint64_t large_deletion_keys = 100;
inline constexpr std::uint64_t large_deletion_bytes = 64U << 10U; // of the state
// With less free space than this beside the reserve, each change is checked against the disk.
inline constexpr std::uint64_t disk_tight_bytes = 256U << 20U;

// Subscriptions and callers.
inline constexpr std::size_t waiters_max = 1'000'000;
// A thread that waits for the disk may do the sync itself, if it would wait at least this long anyway.
inline constexpr std::int64_t caller_sync_wait_ms_min = 10'000;
// When this much is not in the log yet, a transaction waits for the log.
inline constexpr std::size_t unlogged_bytes_max = 10U << 20U;
// A transaction on the loop cannot wait for it, and is refused from here on.
inline constexpr std::size_t unlogged_on_loop_bytes_max = 2 * unlogged_bytes_max;
inline constexpr std::size_t subscriptions_max = 10'000; // of one kind, at one replica
// Events that wait for slow callbacks get a share of the memory budget for buffers. When the share is full,
// only the changed keys are kept, up to this size. Beyond this size only the removed keys are kept, and all
// other keys count as possibly changed.
inline constexpr std::size_t late_keys_bytes_max = 32U << 20U;
inline constexpr std::size_t late_conflicts_max = 10'000;     // of which the newest event is kept
inline constexpr std::size_t log_events_waiting_max = 10'000; // for the application's function
// Callbacks that were posted to the application's own loop and have not run yet. Further ones wait in weft.
inline constexpr std::size_t tasks_elsewhere_max = 1'000;
// After a state transfer subscribers are notified of the keys that it changed: this many in one event.
inline constexpr std::size_t state_keys_per_event_max = 1'000;
// The pause between two such events.
inline constexpr std::int64_t state_keys_ms = 10;

// Indexes, live results and SQL.
inline constexpr std::size_t indexes_max = 64;             // in one area
inline constexpr std::size_t keys_indexed_at_once = 1'000; // writers wait that long
inline constexpr std::int64_t follower_pause_ms = 10;      // between two updates of a live result
// Size of the keys that a live result has yet to read. Beyond it the result reads its whole collection
// again.
inline constexpr std::size_t touched_keys_bytes_max = 4U << 20U;
inline constexpr std::size_t tree_nodes_max = 1'000'000; // of one tree of records, with its trash
inline constexpr std::size_t purge_operations =
    2'000; // after so many, a purge begins another transaction
inline constexpr std::size_t settled_nodes_max = 1'000; // that have yielded, by one edit of a tree
// The outline of a tree stays so long after its last handle, for the next handle.
inline constexpr std::int64_t unused_outline_ms = 30'000;
inline constexpr std::size_t unused_outlines_max = 16; // that stay like that, in one area
// A larger outline is read only if it fits into what is left of the memory budget.
inline constexpr std::size_t small_outline_bytes = 16U << 20U;
inline constexpr std::size_t http_tree_nodes_max = 1'000; // in one page of GET /v1/tree
inline constexpr std::size_t sql_bytes_max = 100'000;     // of a query
inline constexpr std::int64_t sql_ms_max = 10'000;        // the default for one query
// The default memory for one query, with its answer.
inline constexpr std::size_t sql_memory_bytes_max = 256U << 20U;
inline constexpr std::size_t sql_value_bytes_max = 8U << 20U; // one text or blob in a query
inline constexpr int sql_pattern_bytes_max = 500;             // of LIKE and GLOB
inline constexpr std::size_t sql_objects_sampled = 1'000;     // their fields are a table's columns
inline constexpr std::size_t sql_columns_max = 1'000;         // of one table
inline constexpr std::size_t sql_tables_searched = 10'000;    // for a name with other capitals
inline constexpr std::size_t sql_areas_max = 2'000;           // that one query reads
inline constexpr std::size_t sql_watches_max = 64;            // at a node; each has a thread

// The memory budget for data on its way: the default, and the minimum. The minimum lets a frame, a run and a
// transaction of every legal size pass. The newest runs of the log get log_tail_bytes_max of the budget. Five
// other uses get equal shares of the rest, so a use that is full takes nothing from the others.
inline constexpr std::uint64_t buffer_bytes_max = 352U << 20U;
inline constexpr std::uint64_t buffer_bytes_min = 160U << 20U; // the least that may be chosen
// What each of those five uses gets of a budget of that size.
constexpr std::size_t buffer_share(std::uint64_t of_bytes) {
    return static_cast<std::size_t>((of_bytes - log_tail_bytes_max) / 5);
}

// Attachments.
inline constexpr std::uint64_t attachment_bytes_max = std::uint64_t{4} << 30U;
inline constexpr std::size_t attachment_part_bytes = 4U << 20U; // of each part but the last
inline constexpr std::size_t media_type_bytes_max = 128;        // such as image/jpeg

// The node's HTTP interface.
inline constexpr std::size_t http_connections_max = 4'096; // at each entrance
// Of these connections the last ones take only requests that are answered at once. So an operator gets
// through however many clients watch.
inline constexpr std::size_t http_short_connections = 64;
inline constexpr std::size_t http_header_bytes_max = 128U << 10U;    // a position names many ids
inline constexpr std::size_t http_body_bytes_max = change_bytes_max; // a body is one transaction
inline constexpr std::uint32_t http_idle_ms_max = 75'000;            // then a connection is closed
inline constexpr std::uint32_t http_silence_ms_max = 5'000;          // before its first request
// A watcher that takes nothing for this long is cut off.
inline constexpr std::uint32_t http_stall_ms_max = 10'000;
inline constexpr std::size_t http_keys_max = 100'000;         // in one answer
inline constexpr std::size_t http_keys_bytes_max = 4U << 20U; // of the keys in one answer
inline constexpr std::size_t http_readers = 3; // threads that count keys and answer SQL
inline constexpr std::size_t keys_counted_at_once = 20'000; // writers wait that long
// Objects of one page. The last of them may exceed this.
inline constexpr std::size_t http_page_bytes = 1U << 20U;
inline constexpr std::size_t http_large_body_bytes = 64U << 10U; // larger ones wait for each other
inline constexpr std::size_t http_large_answer_bytes = 64U << 10U; // larger ones share a budget
inline constexpr std::size_t http_answer_bytes_max = 8U << 20U;    // with one object
inline constexpr std::size_t watch_bytes_max = 8U << 20U;       // sent to a watcher, not taken yet
inline constexpr std::size_t watch_slice_bytes = 64U << 10U;    // turned into text in one go
inline constexpr std::size_t import_line_bytes_max = 4U << 20U; // one line of `weft import`

// The budgets that a replica starts with; the application may choose others.
inline constexpr std::uint64_t state_bytes_max = 256ULL << 30U; // of an area, counted as unpacked
inline constexpr std::uint64_t cache_bytes = 256U << 20U; // unless a quarter of the memory is less

static_assert(runbook_bytes_max + failovers_kept * 1'024 < raft_content_bytes_max);
static_assert(change_bytes_max <= run_bytes_max);
static_assert(value_bytes_max + key_bytes_max + map_depth_max * field_bytes_max < change_bytes_max);
static_assert(run_bytes_target + change_bytes_max <= run_bytes_max);
static_assert(run_operations_target + change_operations_max <= run_operations_max);
static_assert(run_bytes_max + (1U << 20U) < frame_bytes_max, "a run fits one frame");
static_assert(credit_bytes >= 4 * batch_bytes_target);
static_assert(log_tail_bytes_kept < log_tail_bytes_max);
static_assert(heartbeat_ms * 3 < silence_ms_max, "three lost heartbeats, then the link");
static_assert(clock_ceiling_ms < clock_drift_ms_max, "a restarted clock stays inside the bound");
static_assert(clock_ceiling_left_ms < clock_ceiling_ms);
static_assert(message_nesting_max < 64);
static_assert(unlogged_bytes_max >= change_bytes_max + run_bytes_target);
static_assert(unlogged_on_loop_bytes_max + change_bytes_max <= log_tail_bytes_max,
              "all of it is sent from memory");
static_assert(import_line_bytes_max < http_body_bytes_max);
static_assert(buffer_share(buffer_bytes_min) > frame_bytes_max + frame_header_bytes);
static_assert(buffer_share(buffer_bytes_min) > peers_max * link_arriving_bytes_min);
static_assert(first_byte_ms_max < handshake_ms_max, "who dialed is told before it gives up");
static_assert(favored_ms_max < stall_ms_max, "or who waits for it counts as stalled");
// Bodies, answers and watchers each get a third of HTTP's share.
static_assert(buffer_share(buffer_bytes_min) / 3 >= http_body_bytes_max);
static_assert(buffer_share(buffer_bytes_min) / 3 >= http_answer_bytes_max);
static_assert(buffer_share(buffer_bytes_min) / 3 >= watch_bytes_max);

} // namespace weft::limits
