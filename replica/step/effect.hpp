#pragma once
#include "base/env.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/state_image.hpp"
#include "replica/step/detour_end.hpp"
#include "replica/storage/mark_store.hpp"
#include "replica/storage/transfer_store.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/subscription.hpp"
#include "transport/message.hpp"

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

namespace weft {

class sliced_work; // replica/difference/sliced_work.hpp

// All that a replica can ask for. Effects are performed in order, and runs are in the log before they are
// sent. An identity is stored while other effects go on; only effects that need it wait.

struct persist_identity {
    replica_identity who;
    // Runs that are appended or sent after this effect wait for it. Removals wait for every identity.
    bool before_runs = false;
};
struct append_log { // `runs` are the log's next ones
    std::vector<shared_bytes> runs;
};
struct sync_log {}; // answered with log_synced
// Answered with log_read, which may begin later than `first`: behind runs that `known` covers.
struct read_log {
    session_id session{}; // none: for a state transfer
    log_index first{};
    version_vector known;
    std::size_t bytes_max = 0; // but one run at least
    bool for_check = false;    // for a check with that session; else to be sent there
};
struct write_snapshot { // answered with snapshot_written
    state_image image;
};
struct remove_snapshot {
    log_index at{};
};
struct verify_snapshot { // reads all of it; answered with snapshot_verified
    log_index at{};
};
struct set_aside_snapshot { // a damaged one: kept, and read no more
    log_index at{};
    error why;
};
struct find_log_cut { // answered with log_cut_found
    log_index before{};
    version_vector seen;           // by everybody
    bool disk_full = false;        // then members may hold back no more than half of the log
    version_vector of_others = {}; // on a device: what it has not written itself
    bool is_exact = false;         // as in run_log::find_cut
};
struct end_log_segment { // a snapshot will hold all before `at`
    log_index at{};
    bool is_forced = false; // however small the segment is
};
struct drop_log { // removes whole segments with runs before `before`; a little later
    log_index before{};
};
struct read_state { // answered with state_read
    session_id session{};
    snapshot_ref snapshot;
    std::uint64_t offset = 0;
    std::size_t size = 0;
};
// Keeps bytes of a peer's state. Answered with staging_failed if that fails, else not at all.
struct stage_state {
    transfer_ref what;
    std::uint64_t offset = 0;
    shared_bytes data;
};
struct join_state { // all bytes are staged; answered with state_joined
    state_image mine;
};
struct join_difference { // as in transfer_store; answered with state_joined
    std::shared_ptr<state_difference> found;
    std::optional<state_image> newer;
};
// Steps it between the core's steps, without the lock, while its owner keeps it. Answered with `woken`.
struct work_in_slices {
    std::weak_ptr<sliced_work> work;
};
struct discard_staged {};
struct note_mark { // where the replica stands at this moment
    time_mark what;
};
// Frees a state that nobody needs any more, some of it in each turn of the loop.
struct release_state {
    keyspace old;
};
struct dial { // answered with link_up or dial_failed
    peer_id peer{};
    std::string url;
    std::vector<std::string> also = {}; // further addresses of the same peer; one link is made
};
struct open_detour { // answered with link_up or detours::on_refused_here
    detour_end with;
};
struct send_message {
    session_id session{};
    message what;
};
struct share_dictionaries { // as packed_link::know
    session_id session{};
    std::array<bytes, 2> known;
};
struct pack_link { // as packed_link::begin_packing
    session_id session{};
    std::uint8_t shared = 0;
};
struct close_link { // sends what is queued; no more events for this session
    session_id session{};
    std::optional<notice_message> instead = {}; // sent in place of what is queued
};
struct notify {
    std::shared_ptr<const subscriber> callback;
    change_event what;
};
struct notify_conflict {
    std::shared_ptr<const conflict_callback> callback;
    conflict_event what;
};
struct record_audit { // written before a snapshot holds their runs
    std::vector<audit_entry> entries;
};
struct answer { // calls back somebody who waits
    std::function<void(result<void>)> callback;
    result<void> outcome;
};
// All causes of a run are here, and it waits for the other parts of its change: part_gate.
struct part_ready {
    joint_part of;
    dot last;
};
// Looks for the ends of runs in the log on the disk. Answered by a call of forks::on_compared.
struct compare_log {
    session_id session{};
    std::vector<origin_state> points;
    // What the points are: the peer's newest runs, its question, or runs that verdicts name.
    enum class kind : std::uint8_t { hello, question, verdicts };
    kind of = kind::hello;
    std::uint32_t number = 0; // of a question
};
// Something is known of a fork that was not known before: resets/mender.hpp.
struct mend {
    session_id session{};
    std::optional<fork_message> answer = {}; // of that peer
};
struct report {
    log_event what;
};

using effect =
    std::variant<persist_identity, append_log, sync_log, read_log, write_snapshot, remove_snapshot,
                 verify_snapshot, set_aside_snapshot, find_log_cut, drop_log, end_log_segment,
                 read_state, stage_state, join_state, discard_staged, note_mark, release_state,
                 dial, send_message, close_link, notify, notify_conflict, record_audit, answer,
                 part_ready, compare_log, mend, join_difference, work_in_slices, share_dictionaries,
                 pack_link, open_detour, report>;

} // namespace weft
