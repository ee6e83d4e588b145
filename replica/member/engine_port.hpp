#pragma once
#include "base/env.hpp"
#include "base/thread_safety.hpp"
#include "replica/runtime/waited_for.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/storage/log.hpp"
#include "replica/storage/mark_store.hpp"
#include "replica/storage/snapshot_store.hpp"
#include "replica/types/bundle.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/recovery_targets.hpp"
#include "replica/types/status.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

struct archive_environment; // recovery/archive/archiver.hpp
struct attachment_entry;
struct part_id;
struct poll_outcome; // replica/links/poll_callers.hpp
class core;
class driver;
class elector;
class link;
class replica;
class transport_registry;
enum class fitness : std::uint8_t;   // election/hard_state.hpp
enum class log_hold : std::uint64_t; // replica/history/retention.hpp

// How far the history of an area has come, at one moment.
struct history_position {
    version_vector applied; // of local operations, only the sealed ones
    version_vector seen;    // with all local operations
    version_vector floor;   // operations up to here may be missing in the log: they came in a state
    dot last_operation;     // the newest local one; counter 0 if there is none
    bool has_unsealed = false; // local changes wait in the open run
    bool awaits_initial_sync = false;
};

// The member that wrote under a replica id.
struct origin_member {
    std::string name;
    bool is_partial = false; // the list of members says so
};

// An open session with another member.
struct peer_session {
    std::string name;
    bool caught_up = false;  // the peer has sent all that it had when the session opened
    bool is_partial = false; // the list of members says so
    instant last_heard;
    // How far the peer's clock is ahead of ours. Nothing before the peer's first heartbeat.
    std::optional<std::int64_t> clock_ahead_ms;
    instant opened = {};
};

// A run that is in the log and still in memory.
struct recent_run {
    const shared_bytes& bytes;
    replica_id origin{};
    std::uint64_t first = 0; // its operations have the counters [first, end)
    std::uint64_t end = 0;
};

// A local change: its operations have the counters [first.counter, end).
struct written_change {
    dot first;
    std::uint64_t end = 0;
    hlc stamp;
};

// The outcome of engine_port::apply_runs.
struct applied_runs {
    std::uint64_t changes = 0;    // that are new here
    std::optional<error> refused; // why the rest was not applied
};

// The objects of an area while its lock is held: nobody else writes meanwhile. See engine_port::with_state.
class locked_state {
public:
    locked_state(const locked_state&) = delete;
    locked_state& operator=(const locked_state&) = delete;

    [[nodiscard]] const keyspace& objects() const;
    [[nodiscard]] version_vector seen() const; // as in history_position
    [[nodiscard]] const rules& conflict_rules() const;
    [[nodiscard]] const std::string& member_name() const;
    [[nodiscard]] replica_id self() const; // under which it writes

    // Makes one change of all that `write` does, or none if `write` fails.
    [[nodiscard]] result<written_change> change(const std::function<result<void>()>& write);
    // Inside `change`: one operation.
    [[nodiscard]] result<void> apply(operation&& what);
    // Inside `change`: how many operations it has so far.
    [[nodiscard]] std::uint64_t change_operations() const;
    // Inside `change`: as transaction::is_full.
    [[nodiscard]] bool is_full() const;
    // Inside `change`: sets a field below one of weft's reserved keys. An empty `content` removes the field.
    [[nodiscard]] result<void> write_reserved(std::string_view key, std::string_view field,
                                              std::optional<value> content);
    // The same for a field of the map `inner` below that key.
    [[nodiscard]] result<void> write_reserved(std::string_view key, std::string_view inner,
                                              std::string_view field, value content);
    // Inside `change`: lists an attachment for that key.
    [[nodiscard]] result<void> list_attachment(const attachment_entry& entry,
                                               const std::string& key);

private:
    friend class engine_port;
    locked_state(core& locked, time_source& time) : core_(locked), time_(time) {}

    core& core_;
    time_source& time_;
};

// All that the library's background jobs may ask of one running area: the archive, backups, reverts, and also
// the health watch and the simulator. They see neither the core nor the driver.
//
//   lifetime   the area's driver owns its port. A shared_ptr to the port keeps the driver alive
//   threads    loop thread only, except where a comment says otherwise
//   locking    a call that reads the history takes the area's lock itself. So no call may be made inside a
//              transaction, or inside a function that `with_state` runs
class engine_port {
public:
    explicit engine_port(driver& of) : driver_(of) {}
    engine_port(const engine_port&) = delete;
    engine_port& operator=(const engine_port&) = delete;

    // ---- the area and its environment; from any thread

    [[nodiscard]] static engine_port& of(replica& area);
    [[nodiscard]] std::shared_ptr<engine_port> shared();
    // The port of the common area. Null once that is gone.
    [[nodiscard]] std::shared_ptr<engine_port> member();
    [[nodiscard]] const engine_options& options() const;
    [[nodiscard]] const std::string& area() const { return options().area; }
    [[nodiscard]] bool is_common() const;
    [[nodiscard]] env& environment();
    [[nodiscard]] const archive_environment& archive() const;
    [[nodiscard]] transport_registry& transports();
    [[nodiscard]] loop& run() { return environment().run; }
    [[nodiscard]] disk& files() { return environment().files; }
    [[nodiscard]] instant now() { return environment().time.now(); }
    [[nodiscard]] std::uint64_t wall_ms() { return environment().time.wall_ms(); }
    [[nodiscard]] bool finishing() const; // a close has begun
    [[nodiscard]] bool closed() const;
    [[nodiscard]] error why_closed() const;
    void fail_stop(const error& why); // as driver::fatal. On the loop

    // ---- the life of a job

    // Keeps `job` alive until the area stops.
    void keep(std::shared_ptr<void> job);
    void adopt(std::unique_ptr<link> accepted);
    // Releases a job that `keep` holds, in a later task of the loop. From any thread.
    void let_go(const void* job);
    // Adds work that a clean close begins and waits for. The work calls `over` when it is done.
    void before_close(std::function<void(std::function<void()> over)> work);
    // Sets work that needs the areas, and so comes before all other. The close goes on when `hold` is
    // released.
    void set_upkeep(std::function<void(std::shared_ptr<void> hold)> work);
    // Whether the next start opens this area, because a job goes on only while the area is open.
    void set_opens_at_start(bool opens);

    // ---- calls of the application; from any thread

    // Wraps a callback of the application, so that it is called where the replica calls all callbacks.
    template <class Outcome>
    [[nodiscard]] std::function<void(Outcome)> outward(std::function<void(Outcome)> callback) {
        return [deliver = delivery(), callback = std::move(callback)](Outcome what) {
            deliver([callback, what = std::move(what)]() mutable { callback(std::move(what)); });
        };
    }
    // An error if this thread must not wait for the loop: it is the loop's, or it is inside a transaction.
    // Otherwise as driver::may_wait.
    [[nodiscard]] result<loop*> may_wait();
    // As blocking_call. If the replica closes before it answers, the error says why.
    template <class Outcome, class Start>
    [[nodiscard]] result<Outcome> wait_for(Start start) {
        return blocking_call<Outcome>(*this, std::move(start), [this] { return why_closed(); });
    }
    // Subscribers get no more events.
    void end_events();

    // ---- the history

    [[nodiscard]] history_position position();
    [[nodiscard]] replica_identity identity();
    // The id of the list of members, if this member is in it.
    [[nodiscard]] std::optional<std::uint64_t> own_list();
    [[nodiscard]] bool knows_removal();
    // Adds to replica_status::join_warnings, until it is called with an empty text.
    void set_discovery_warning(std::string text);
    // The newest run of each origin.
    [[nodiscard]] std::vector<origin_state> heads();
    // The member of each replica id that has written.
    [[nodiscard]] std::map<replica_id, origin_member> origins();
    [[nodiscard]] std::string member_of(replica_id origin); // empty if it is not known
    // The operations that this member has written, under all of its ids.
    [[nodiscard]] version_vector own_operations();
    // An index without conflicts that has this area's conflict rules.
    [[nodiscard]] conflict_index conflict_rules();
    // Runs `use` under the area's lock, and returns its result. From any thread.
    template <class Use>
    auto with_state(Use use) {
        using outcome = std::invoke_result_t<Use&, locked_state&>;
        if constexpr (std::is_void_v<outcome>) {
            lock_state(use);
        } else {
            std::optional<outcome> out;
            lock_state([&](locked_state& locked) { out.emplace(use(locked)); });
            return std::move(*out);
        }
    }
    // An error if local changes come faster than the log takes them: the job tries again later.
    [[nodiscard]] result<void> wait_for_room();
    // Calls `done` once the change is on the disk, also one of another member. From any thread.
    void when_durable(const written_change& change, std::function<void(result<void>)> done);
    // Applies runs that did not come over a link.
    [[nodiscard]] applied_runs apply_runs(bundle_content runs);
    // Aborts the program if the history is inconsistent. For simulations.
    void check_invariants();

    // ---- the log, snapshots and marks

    [[nodiscard]] run_log& log();
    [[nodiscard]] std::uint64_t log_bytes() const;
    [[nodiscard]] snapshot_store& snapshots();
    [[nodiscard]] mark_store& marks();
    // Visits the runs from `first` on, until `visit` returns false or the log ends. This reads no file.
    // Returns false, and visits nothing, if the run at `first` is no longer in memory.
    bool visit_recent_runs(log_index first, const std::function<bool(const recent_run&)>& visit);
    // Keeps the log from `first` on, until `release_log`. The status shows `why`.
    [[nodiscard]] result<log_hold> hold_log(log_index first, std::string why);
    void release_log(log_hold which);
    void take_snapshot(std::function<void(result<snapshot_info>)> done);
    // Notes where the area stands, and calls `then` with that mark, once.
    void mark(std::function<void(const time_mark&)> then);
    // Where these areas stand at one moment: all are locked together. Their logs are synced soon after.
    // `areas` begins with the common one, and the others are sorted by name, as transactions lock them.
    [[nodiscard]] static std::vector<time_mark> mark_together(std::span<engine_port* const> areas);

    // ---- what jobs report

    // The part of the history that the archive has. The log is kept for the archive as for a member.
    void set_archived(archived_part what);
    // Whether the member is new, and some of its cluster's data is known to be on its way.
    [[nodiscard]] bool awaits_data();
    void begins_backup(); // a restored member may get the area's changes from there
    [[nodiscard]] std::optional<archived_part> archived();
    // For the port of the common area. A device's reset needs to know what the archive has of an area.
    // `lister` is asked after each step of that area, until it has answered. Nothing: it cannot be read.
    void set_archive_lister(std::function<void(const std::string& area)> lister) {
        archive_lister_ = std::move(lister);
    }
    void ask_for_archive_listing(const std::string& area) const {
        if (archive_lister_) archive_lister_(area);
    }
    // True if the archive has more than the open area.
    bool take_archive_listing(const std::string& area, const std::optional<version_vector>& newest);
    // For the port of the common area. Unlike those of a replica, its calls answer on the loop.
    [[nodiscard]] elector& election();
    // What `health` finds of this member as a primary.
    void note_fitness(fitness level, std::string why);
    // The newest backup of this area. From any thread.
    void set_backup(std::optional<backup_status> status);
    [[nodiscard]] std::optional<backup_status> backup() const;
    // The same for all backups of the member.
    void set_backups(backup_record record);
    [[nodiscard]] std::optional<backup_record> backups() const;
    // These two are for the port of the common area, from any thread.
    void set_targets(recovery_targets targets);
    [[nodiscard]] recovery_targets targets() const;
    // Sets these fields of replica_status, and refuses all writes while `awaits_restore`.
    void set_empty_start(bool awaits_archive, bool awaits_restore);
    [[nodiscard]] bool awaits_archive() const { return awaits_archive_; } // from any thread
    // As in area_exposure.hpp. For the port of the common area.
    [[nodiscard]] std::optional<std::uint64_t>
    exposed_since(const std::string& area, const std::optional<std::string>& archive_region);

    // ---- the other members

    [[nodiscard]] std::vector<peer_session> sessions();
    // As area_links::catching_up_after. If that is not known, it is all the time until this process began.
    [[nodiscard]] std::optional<std::pair<instant, instant>> catching_up_after(instant since);
    // As confirmations::brought.
    [[nodiscard]] version_vector brought();
    // Whether a state is arriving, a slow line brings changes, or a peer that is still catching us up sent a
    // run in the last `quiet_ms`.
    [[nodiscard]] bool is_catching_up(std::int64_t quiet_ms);
    // Whether a link has shown a fork that is not settled yet.
    [[nodiscard]] bool has_open_fork();
    // The other members that hold this area.
    [[nodiscard]] std::vector<std::string> other_holders();
    // What a device has said that it has of this area; nothing unless it is linked here.
    [[nodiscard]] std::optional<version_vector> applied_at_device(const std::string& name);
    // As poll_callers::ask. If there is nobody to ask, `done` is called at once.
    void ask_members(std::vector<std::string> members, std::int64_t timeout_ms,
                     const std::function<void(poll_outcome)>& done);
    // The remaining calls of this group are for the port of the common area.
    [[nodiscard]] bool has_other_members();
    // The other members that can archive and make backups, sorted.
    [[nodiscard]] std::vector<std::string> other_full_members();
    [[nodiscard]] bool is_linked_with(const std::string& name);
    // The replica ids that peers have stated, also over links that are gone.
    [[nodiscard]] std::vector<replica_id> peer_ids();
    // Whether the cluster has a list of members that lacks this name.
    [[nodiscard]] bool is_unlisted(const std::string& name);
    // Whether a member of that name was ever removed.
    [[nodiscard]] bool was_removed(const std::string& name);

    // ---- the other areas of this member

    // Whether the member has, or had in this process, any area beside the common one.
    [[nodiscard]] bool uses_areas() const;
    // Without the common one, sorted. Opens none.
    [[nodiscard]] std::vector<std::string> held_areas() const;
    // The area stays open while the result lives.
    [[nodiscard]] result<std::shared_ptr<replica>> open_area(const std::string& name);
    // The area_hash of a closed area; nothing if it is open or stopped.
    [[nodiscard]] std::optional<std::uint64_t> hash_of_closed_area(const std::string& name);
    // Whether some closed area has changes that the archive lacks. The member opens those a few at a time.
    [[nodiscard]] bool has_unarchived_areas() const;
    // Whether this is another area than the common one, and its state has not arrived yet.
    [[nodiscard]] bool area_awaits_state() const;

    // ---- the attachments of this member

    // The areas that have some, or may have, sorted. Opens none.
    [[nodiscard]] std::vector<std::string> areas_with_attachments();
    // By area and hash: those found whole since the last call. Only a member that archives finds any.
    [[nodiscard]] std::map<std::string, std::map<std::string, attachment_entry>>
    take_whole_attachments();
    // The archive has that file whole. The second call takes all that back, when another archive begins.
    void note_archived(const std::string& area, const attachment_entry& entry);
    void forget_archived_attachments();
    // The parts that are wanted here, and that no linked peer has.
    [[nodiscard]] std::vector<part_id> stranded_parts() const;
    [[nodiscard]] bool has_part(const part_id& part) const;
    // The archive has a part that this member lacks, and cannot give it.
    void report_unreturned_part(const error& why);
    // For the simulator: whether each named area here is equal at that replica, if it holds it, and no file
    // has yet to come from there.
    [[nodiscard]] bool has_same_areas(engine_port& other);
    // Both check the part's hash.
    void read_part(const part_id& part, std::function<void(result<bytes>)> done);
    void store_part(const part_id& part, bytes data, std::function<void(result<void>)> done);

private:
    // Gives a function that runs a task where the application's callbacks run.
    [[nodiscard]] std::function<void(std::function<void()>)> delivery();
    void lock_state(const std::function<void(locked_state&)>& use);

    driver& driver_;
    std::function<void(const std::string&)> archive_lister_;
    mutable checked_mutex mutex_;
    std::optional<backup_status> backup_ WEFT_GUARDED_BY(mutex_);
    std::optional<backup_record> backups_ WEFT_GUARDED_BY(mutex_);
    recovery_targets targets_ WEFT_GUARDED_BY(mutex_);
    std::atomic<bool> awaits_archive_{false};
};

} // namespace weft
