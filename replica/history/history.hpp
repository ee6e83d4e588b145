#pragma once
#include "base/random.hpp"
#include "clock/vector_chain.hpp"
#include "replica/history/arbiter.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/held_back.hpp"
#include "replica/history/log_tail.hpp"
#include "replica/history/open_change.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/part_gate.hpp"
#include "replica/history/reserved_news.hpp"
#include "replica/state/admission.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/quotas.hpp"
#include "replica/state/read_gate.hpp"
#include "replica/state/state_image.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscribers.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/missed_changes.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// What is known of one replica id.
struct known_origin {
    run_hash last{}; // of its newest run here
    incarnation who;
    stamped_dot newest = {};   // of its newest change that came in a run
    instant next_ahead_report; // stamps that are ahead are reported once a second at most
};

// Where a state came from, apart from runs.
struct state_lineage {
    std::optional<log_index> base; // as in replica_identity
    log_index loaded_at{};
    std::uint64_t loaded_bytes = 0; // as keyspace::state_bytes
    std::uint64_t replacements = 0;
};

enum class run_outcome : std::uint8_t { applied, duplicate, missing_causes };

// What became of a run of another replica.
struct taken_run {
    run_outcome what{};
    dot missing = {};   // with missing_causes: an operation that the run waits for
    bool ahead = false; // the origin is to be told that its clock is ahead
};

inline constexpr hlc any_stamp{UINT64_MAX}; // as a bound: none

// Ends each message about two histories under one replica id.
inline constexpr std::string_view fork_remedy =
    "A replica whose forked changes have not left it mends this by itself. Otherwise run 'weft "
    "reset --from MEMBER' on the side whose history is to be replaced, and name a member whose "
    "history stays";

// Owns the state and all that says how it came about: the version vector, the chain of hashes of each
// origin, the newest runs of the log, the open run, and the runs that are held back. Decides whether a run
// is applied.
//
//   changes   own changes stay in the open run until the next step seals it. So changes that come while the
//             driver is busy share one run, one append and one sync
//   order     the log gets own and remote runs in the order in which they were applied: a remote run first
//             seals the open run
//   readers   the read gate is closed while something changes that a `state_view` shows
class history {
public:
    history(const engine_options& options, random_generator& random, step_context& step,
            read_gate& readers, clocks& clocks, member_formats& formats, subscribers& subscribers,
            own_ids& ids, durability& durability, arbiter& arbiter);

    // Takes the state from a snapshot, before the log after it is replayed. log_damaged: the snapshot's
    // objects do not match its header; then this history must not be used.
    [[nodiscard]] result<void> load(state_image image, std::uint64_t wall_ms);
    // Rebuilds the state from the log, run by run. Passes over a run that the snapshot holds already.
    // bad_run or dot_reused: the run does not continue what came before.
    [[nodiscard]] result<void> replay(const shared_bytes& run, std::uint64_t wall_ms);
    // After a replay that began at a checkpoint: `loaded`, `logged_bytes` and `oldest_replayed` get what a
    // replay from the snapshot would have given.
    void count_from_snapshot(version_vector vector, std::uint64_t log_bytes,
                             std::optional<hlc> oldest) {
        loaded_ = std::move(vector);
        logged_bytes_ = log_bytes;
        oldest_replayed_ = oldest;
    }
    // Ends the replay. `log_floor` covers all runs before the log's first.
    void start(const replica_identity& who, const version_vector& log_floor);

    // Hides the objects that have expired at this time of the wall clock, and tells subscribers. No change
    // may be open.
    void see_time(std::uint64_t wall_ms) {
        now_ms_ = clocks_.shared_ms(wall_ms);
        if (own_.pending().earliest_ms() <= now_ms_) apply_pending();
        if (!state_.expiries().is_current(now_ms_)) hide_expired();
    }
    [[nodiscard]] std::int64_t now_ms() const { return now_ms_; } // as in state_view
    [[nodiscard]] std::int64_t latest_now_ms() const {
        return now_ms_ + clocks_.doubt_ms();
    } // the same

    // An own change; local_changes says which operations it may have. Its stamp is `stamp_max` at most, which
    // must be later than all stamps of this replica id.
    void begin_change(std::uint64_t wall_ms, hlc stamp_max = any_stamp) {
        see_time(wall_ms);
        own_.begin(std::min(clocks_.stamp(wall_ms), stamp_max), applied_,
                   subscribers_.of_changes());
    }
    // Adds an operation that needs no read. The state holds it after apply_pending.
    void add_pending(operation&& op) {
        own_.carry(state_);
        readers_.add_pending(op.path.front());
        own_.add_pending(std::move(op));
    }
    // As in open_change.
    void carry_later() { own_.carry_later(); }
    [[nodiscard]] bool set_moment(std::string_view key, std::int64_t moment_ms) {
        return own_.set_moment(key, moment_ms);
    }
    // Adds an operation and applies it, behind those that are pending.
    [[nodiscard]] result<void> apply_own(const operation& op);
    // The same for all operations of a new record. False, with nothing done, as in keyspace::build.
    [[nodiscard]] bool build_own(std::span<const operation> all);
    void apply_pending(bool at_end = false);
    // The open run spends rights on bounded counters, or states something else that must be said only once.
    void spends() { run_spends_ = true; }
    // `applied_later`: a small change that read nothing may wait for the next call of `state`.
    [[nodiscard]] open_change::made end_change(bool applied_later = false);
    // Ends the change as one part of a change in several areas, and seals it. The run holds nothing else.
    [[nodiscard]] open_change::made end_part(joint_part of);
    // What the open change holds so far does not count against the limit of its operations.
    void exempt_operations() { own_.exempt_operations(); }
    void end_run_with_change() { own_.end_run_with_change(); }
    void roll_back_change();
    // Closes the open run, and asks to append it to the log.
    void seal();
    // Continues under a new replica id. The old id becomes an origin like any other, so peers bring back what
    // was lost of it.
    void take_new_id(const std::string& why, bool forked);

    // Applies a run of another replica, if the run is the next one of its origin and its causes are here.
    [[nodiscard]] result<taken_run> take(const run_header& header, const shared_bytes& run) {
        return take_run(header, run, false);
    }
    // Judges a run of that device. `take_admitted` applies it, if nothing was applied in between.
    [[nodiscard]] admission judge(const run_header& header, const shared_bytes& run,
                                  std::string_view device, std::uint64_t ids_max);
    void take_admitted(admission judged, const shared_bytes& run);
    // Keeps a run whose causes are missing. False if it does not fit.
    [[nodiscard]] bool hold_back(const run_header& header, held_back::waiting one) {
        return held_back_.add(header, std::move(one));
    }
    // Takes the held-back runs whose causes have come, and tells what became of each.
    using retried =
        std::function<void(session_id from, const run_header&, const result<taken_run>&)>;
    void retry_held_back(const retried& on_result);
    // The next step is to call retry_held_back.
    [[nodiscard]] bool retries() const { return retries_; }
    void retry_soon() { retries_ = retries_ || held_back_.runs() > 0; }
    void drop_orphans(const std::function<bool(session_id)>& is_gone, instant since_before) {
        held_back_.drop_orphans(is_gone, since_before);
    }
    // Whether subscribers have to be told before more runs are applied.
    [[nodiscard]] bool has_many_events() const;

    // Whether a run with that end and hash is here, as far as the newest `runs_max` runs in memory show it.
    [[nodiscard]] finding find(const origin_state& point, std::size_t runs_max) const;

    // A copy of the state, to be written or compared. Nothing may be open or unsealed.
    [[nodiscard]] state_image image() const;
    // A joined state becomes this one, with its version vector. `durable` is the part of it that is on disk.
    void replace(state_image&& joined, const version_vector& durable);
    // Another member's state takes the place of this one, which is returned. The log begins anew at that
    // state's index, and the replica goes on as `who`. Nothing may be open or unsealed.
    [[nodiscard]] keyspace start_afresh(state_image&& taken_state, const replica_identity& who);
    // The log has lost its runs up to this vector.
    void raise_floor(const version_vector& to) { floor_.join(to); }
    // Runs before that index are in the log, and no session needs their bytes soon.
    void let_go(log_index before);

    // The state, with all own changes applied.
    [[nodiscard]] const keyspace& state() {
        if (own_.has_pending()) apply_pending();
        return state_;
    }
    // The state without what is pending. Inside a step nothing is.
    [[nodiscard]] const keyspace& objects() const { return state_; }
    [[nodiscard]] std::vector<field_index>& indexes() { return state_.indexes(); }
    void build_index(field_index& which, std::size_t count) { state_.build_index(which, count); }
    [[nodiscard]] std::uint64_t state_bytes() const { // as in status
        return state_.state_bytes() + arbiter_.conflicts().state_bytes();
    }
    // By how much packed keys make the state's memory smaller than that.
    [[nodiscard]] std::uint64_t saved_bytes() const {
        return state_.is_paged()
                   ? state_.state_bytes() - std::min(state_.state_bytes(), state_.memory_bytes()) +
                         arbiter_.conflicts().saved_bytes()
                   : 0;
    }
    [[nodiscard]] unpackable_memory unpackable() const; // of a paged state
    [[nodiscard]] const std::string& area() const { return options_.area; }
    // As in keyspace; `pager` decides when.
    void unpin() { state_.unpin(); }
    void evict(std::uint64_t bytes_max, std::uint64_t work_bytes, std::int64_t now_ms);
    void thaw(std::span<const operation> coming);
    void unpack(std::uint64_t work_bytes); // as in keyspace
    [[nodiscard]] bool purge_blocks(block_purge& progress);
    void move_blocks();
    // For the jobs that build another state.
    [[nodiscard]] paging pages() const;
    // Of own operations, `applied` covers the sealed ones, and `seen` covers all.
    [[nodiscard]] const version_vector& applied() const { return applied_; }
    // Of the snapshot that the start read.
    [[nodiscard]] const version_vector& loaded() const { return loaded_; }
    // Where the replay began, and how often another state has taken this one's place since.
    [[nodiscard]] log_index loaded_at() const { return lineage_.loaded_at; }
    [[nodiscard]] std::uint64_t loaded_state_bytes() const { return lineage_.loaded_bytes; }
    [[nodiscard]] std::uint64_t replacements() const { return lineage_.replacements; }
    [[nodiscard]] version_vector seen() const;
    // `applied`, with the hash of each origin's newest run.
    [[nodiscard]] std::vector<origin_state> heads() const;
    // known_origin::newest of the origins that wrote last. It outlives the log, and shows that a change which
    // is stamped later is not here: afresh/comparison.hpp.
    [[nodiscard]] std::vector<stamped_dot> newest_stamps() const;
    [[nodiscard]] const version_vector& floor() const { return floor_; }
    [[nodiscard]] const std::optional<log_index>& base() const { return lineage_.base; }
    [[nodiscard]] const std::map<replica_id, known_origin>& origins() const { return origins_; }
    [[nodiscard]] const log_tail& tail() const { return tail_; }
    [[nodiscard]] const held_back& held() const { return held_back_; }
    [[nodiscard]] part_gate& parts() { return parts_; }
    [[nodiscard]] const open_change& own() const { return own_; }
    // The bytes of all runs that this process replayed or logged.
    [[nodiscard]] std::uint64_t logged_bytes() const { return logged_bytes_; }
    // The stamp of the oldest run that the start read from the log behind the snapshot.
    [[nodiscard]] std::optional<hlc> oldest_replayed() const { return oldest_replayed_; }
    // This replica's own newest operation.
    [[nodiscard]] dot last_operation() const { return {ids_.id(), own_.next_counter() - 1}; }
    // Whether an earlier process wrote under this id, and this process has not.
    [[nodiscard]] bool wrote_only_before() const {
        return started_after_.counter > 0 && last_operation() == started_after_;
    }
    // A vector with more ids could not be sent. So a new id is refused then, also a new one of this replica.
    [[nodiscard]] bool id_table_full() const;

    // The member behind a replica id; empty if that is not known.
    [[nodiscard]] std::string member_of(replica_id which) const;
    // The ids under which this directory has written before.
    [[nodiscard]] std::vector<replica_id> earlier_ids() const {
        return ids_before(ids_.predecessor());
    }
    // The same for people: the id itself if the member is not known.
    [[nodiscard]] std::string name_of(replica_id which) const;
    // The newest operation here of each replica id that the member had.
    [[nodiscard]] version_vector known_of(std::string_view member) const;
    // The position behind every change.
    [[nodiscard]] change_position newest_position() const;
    // `has` covers every run of the log before this index.
    [[nodiscard]] log_index first_beyond(const version_vector& has) const;
    // What a replica that has `has` lacks of the log. Beyond 1,000 runs, changes and bytes are estimated.
    [[nodiscard]] missing_part lacked_by(const version_vector& has) const;

    // Whether a reserved key other than `expiry_reports_key`, `copies_key` and `attachments_key` may have
    // changed since the last `take_reserved_change`.
    [[nodiscard]] bool reserved_changed() const { return reserved_.has_settings(); }
    bool take_reserved_change() { return reserved_.take_settings(); }
    [[nodiscard]] auto take_changed_devices() { return reserved_.take_devices(); }
    // The entries of attachments that may have changed since the last take_attachment_news.
    [[nodiscard]] bool has_attachment_news() const { return reserved_.has_attachments(); }
    [[nodiscard]] attachment_news take_attachment_news() { return reserved_.take_attachments(); }
    // What counts against the quotas of devices, without what is pending.
    [[nodiscard]] area_usage usage() {
        const std::uint64_t expired_bytes = state_.expiries().hidden_bytes();
        return {state_bytes() - expired_bytes, expired_bytes,
                reserved_.attached_bytes(state_, own_.is_open())};
    }
    // Whether somebody may have sent rights to this replica since the last call.
    [[nodiscard]] bool take_rights_came() { return std::exchange(came_.rights, false); }
    // The same for new bounded counters of others.
    [[nodiscard]] bool take_counters_came() { return std::exchange(came_.counters, false); }

    // The registers in which writes replaced increments since the last take_taken_sums.
    struct taken_sums {
        std::set<std::vector<std::string>> at;
        bool anywhere = false; // a whole state came
    };
    [[nodiscard]] taken_sums take_taken_sums() { return std::exchange(taken_sums_, {}); }
    [[nodiscard]] bool has_taken_sums() const {
        return taken_sums_.anywhere || !taken_sums_.at.empty();
    }

    // For tests; costs as much as the state is large.
    void check_invariants() const;

private:
    void note_dropped(const operation& op, const change_view& change, dot at,
                      const version_vector& seen, bool replaying);
    void note_late(const operation& op, const change_view& change, const operation_seen& seen,
                   const std::string& writer, bool replaying);
    void note_own_remove(std::string_view key);
    // `seen` is null for a local operation.
    void note_for_followers(const operation& op, dot at, const contested& where,
                            const version_vector* seen = nullptr);
    [[nodiscard]] std::vector<replica_id> ids_before(replica_id newest) const;
    void know(replica_id which, const incarnation& who);
    void hide_expired();
    void report_clash(const operation& settling, const change_view& of, replica_id origin);
    void note_sums(const operation& op);
    void note_reserved(const operation& op) {
        reserved_.note(op);
        if (op.path.front() == copies_key) arbiter_.note_copies(op);
    }
    [[nodiscard]] incarnation own_incarnation() const;
    void notify_local(const open_change::made& change, std::vector<object_change> objects);
    void log_run(const run_header& header, const shared_bytes& in, run_hash hash);
    [[nodiscard]] result<taken_run> take_run(const run_header& header, const shared_bytes& run,
                                             bool replaying);
    [[nodiscard]] bool apply_decoded(decoded_run& whole, const shared_bytes& run, bool replaying);
    [[nodiscard]] bool evict_within_run(std::uint64_t& hot_bytes, hlc stamp, bool replaying);
    void apply_changes(decoded_run& run, const known_origin& from, bool replaying);
    [[nodiscard]] bool report_ahead(replica_id which, hlc stamp);

    const engine_options& options_;
    random_generator& random_;
    step_context& step_;
    read_gate& readers_;
    clocks& clocks_;
    member_formats& formats_;
    subscribers& subscribers_;
    own_ids& ids_;
    durability& durability_;
    arbiter& arbiter_;

    keyspace state_;
    std::int64_t now_ms_ = 0;
    taken_sums taken_sums_{{}, true};
    version_vector applied_;
    std::map<replica_id, known_origin> origins_;
    vector_chain dependencies_; // of the newest change of each replica id but our own
    open_change own_;
    bool run_spends_ = false;
    dot started_after_; // the newest own operation when the process started

    log_tail tail_{log_index{0}, {}};
    std::uint64_t logged_bytes_ = 0;
    std::optional<hlc> oldest_replayed_;
    version_vector floor_;  // operations up to it may be missing in the log
    version_vector loaded_; // of the snapshot that the replay began with
    state_lineage lineage_;

    held_back held_back_;
    part_gate parts_;
    bool retries_ = false;
    reserved_news reserved_;
    bounded_news came_;
};

} // namespace weft
