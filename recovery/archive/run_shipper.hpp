#pragma once
#include "recovery/archive/branch_check.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/repository.hpp"
#include "recovery/archive/worker.hpp"
#include "replica/member/engine_port.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace weft {

// Copies the runs of a replica's log to a repository, unchanged. The replica's own runs are copied as soon as
// they are durable. Runs of other members are copied only if those have not archived them in time, or
// never archive. Loop thread only.
class run_shipper : public std::enable_shared_from_this<run_shipper> {
public:
    // `patience_ms`: how long to wait for other members to bring their runs; 0: all are copied at once.
    // `needless`: runs up to these are not copied.
    run_shipper(const std::shared_ptr<engine_port>& from, worker& work,
                std::shared_ptr<repository> into, std::int64_t patience_ms,
                std::vector<origin_state> needless = {})
        : engine_(from), worker_(work), repository_(std::move(into)), patience_ms_(patience_ms),
          needless_(std::move(needless)) {}

    using callback = std::function<void(result<void>)>;
    // Copies what is durable by now, or as much of it as is due; `done` is called once, unless this or the
    // replica goes before. One at a time.
    //
    //   dot_reused   the repository's timeline is another branch than the log, as after a machine was rolled
    //                back. Nothing is copied until a new timeline begins
    void ship(callback done);

    // What the repository has of what was applied here.
    [[nodiscard]] const version_vector& covered() const { return covered_; }
    // Operations that the repository lacks, and that this log has no longer. Only a state can replace them.
    [[nodiscard]] const version_vector& lacking() const { return lacking_; }
    // Copies these runs again, if the log still has them.
    void copy_again(std::vector<missing_runs> which);
    // From now on runs of other members are copied at once, too.
    void take_all() { patience_ms_ = 0; }
    // Runs of other members are copied only if the repository lacks them when they are due.
    void scan_before_copying(bool on) { scans_first_ = on; }
    // For a backup to the member's archive. Its runs may come there before older ones, which never come if
    // the disk is lost or the log is cut. Without a note, the archive would seem to have lost those.
    void note_older_runs(bool on) { notes_older_ = on; }
    // These full members do not archive. Like partial ones, they are not waited for.
    void take_all_of(std::set<std::string> members) { never_archive_ = std::move(members); }
    // Whether some runs were never in the log since the last call, or a fork may have ended. The repository
    // may have a hole then.
    [[nodiscard]] bool take_jumped() { return std::exchange(jumped_, false); }
    // The fork for which the last `ship` has failed, if any.
    [[nodiscard]] const found_forks& forks() const { return branch_.forks(); }
    // The next `ship` lists the repository again.
    void rescan_archive() { coverage_known_ = false; }

private:
    struct foreign_run { // of another member, that is not known to be there
        log_index at{};
        dot last;
        instant seen;
    };
    using batch = std::map<replica_id, std::vector<shared_bytes>>;

    void read_coverage();
    void gather();
    [[nodiscard]] result<void> read_some(engine_port& engine);
    [[nodiscard]] bool take_newest(engine_port& engine);
    void take(const shared_bytes& run, replica_id origin, std::uint64_t first, std::uint64_t end,
              instant now);
    void prove_branch();
    void send();
    void ask_for_others();
    void finish(result<void> outcome);
    // Runs `job` on the worker, then `then` with its outcome on the loop.
    template <class Outcome>
    void on_worker(std::function<result<Outcome>(repository&)> job,
                   std::function<void(Outcome)> then);

    std::weak_ptr<engine_port> engine_;
    worker& worker_;
    std::shared_ptr<repository> repository_;
    std::int64_t patience_ms_;
    std::vector<origin_state> needless_;
    callback done_;

    bool scans_first_ = false;
    bool notes_older_ = false;
    bool coverage_known_ = false; // what the repository has is known
    version_vector covered_;
    version_vector lacking_;
    bool jumped_ = false;
    std::set<std::string> never_archive_;
    std::set<replica_id> own_;
    branch_check branch_;
    std::set<replica_id> unawaited_; // of members that never archive
    log_index next_{};               // the runs before it are handled
    log_index take_all_{};           // before it, runs of other members are copied, too
    std::deque<foreign_run> foreign_;
    std::vector<missing_runs> asked_; // by a repair
    batch waiting_;
    std::size_t waiting_bytes_ = 0;
};

} // namespace weft
