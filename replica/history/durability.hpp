#pragma once
#include "clock/stability.hpp"
#include "replica/history/acknowledgement.hpp"
#include "replica/history/open_change.hpp"
#include "replica/step/step_context.hpp"
#include "replica/storage/disk_budget.hpp"
#include "replica/types/engine_options.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace weft {

// Owns what is durable, here and at other members, and the callers who wait for an acknowledgement. Decides
// when the log is synced, and how many members a level such as `majority` asks for.
class durability {
public:
    durability(const engine_options& options, step_context& step);

    // This replica's name in `of_members`. Others are there as peer_entry::counted_as.
    static inline const std::string self_member;

    // All that the start replayed is durable.
    void start(log_index log_end, const version_vector& applied);
    // The same for a log that begins anew. What members were known to have may be of another history.
    void start_afresh(log_index log_end, const version_vector& applied);
    // Own changes from these operations on are void. Who waits for one, now or later, waits for `instead`,
    // the last change that was written again. Without that, the wait fails.
    void stand_in(const std::vector<dot>& first_void, std::optional<dot> instead);
    // No sync is begun while the log is about to be replaced.
    void hold_syncs(bool held) { syncs_held_ = held; }
    // The log's next run ends with that operation.
    void logged(dot last) { undurable_.push_back(last); }
    // A run before `end` spends rights: under every sync policy it is sent only once it is durable.
    void spent_before(log_index end) { spent_end_ = end; }
    // A sync has ended, and the log is durable up to there.
    void synced(log_index durable_end);
    // A durable snapshot holds these operations.
    void written(const version_vector& operations);
    // The disk has refused a write, or takes writes again.
    void note_disk(bool is_stuck);
    // Only the reserve of the disk is left, or more again.
    void note_reserve(bool is_short);
    // Claims space for a change or a run, until the log has it. False if it does not fit.
    [[nodiscard]] bool claim_space(disk_use what, std::uint64_t size) {
        return unlogged_.add(what, size);
    }
    // Whether a peer's run may be logged. If not, the disk counts as full until it fits.
    [[nodiscard]] bool admits(byte_view run);
    // For own runs. On a low disk it is the strongest, so that the reserve holds more deletions.
    [[nodiscard]] codec own_codec() const {
        return options_.disk && options_.disk->is_low() ? codec::zstd : options_.packed;
    }
    // The driver takes the claims over, with the runs.
    [[nodiscard]] disk_claim& claims() { return unlogged_; }

    [[nodiscard]] const version_vector& durable() const { return durable_; }
    // What peers are told to be durable here. A member that gives an area up confirms nothing beyond `most`,
    // because it is about to erase it. Nothing: no such limit.
    void confirm_at_most(std::optional<version_vector> most) {
        confirms_at_most_ = std::move(most);
    }
    [[nodiscard]] const version_vector& confirmed() {
        if (!confirms_at_most_) return durable_;
        confirmed_ = durable_;
        confirmed_.meet(*confirms_at_most_);
        return confirmed_;
    }
    [[nodiscard]] log_index durable_end() const { return durable_end_; }
    [[nodiscard]] log_index spent_end() const { return spent_end_; }
    // Whether nothing may grow. Deletions and snapshots still work, unless the log is stuck.
    [[nodiscard]] bool disk_full() const { return is_stuck_ || is_short_; }
    [[nodiscard]] bool is_stuck() const { return is_stuck_; }
    // Who counts as a member, and what each has on its disk.
    [[nodiscard]] stability& of_members() { return of_members_; }
    [[nodiscard]] const stability& of_members() const { return of_members_; }

    // Somebody waits for the disk.
    void ask_for_sync() { sync_asked_ = true; }
    void want_sync();
    // While own changes have to wait for a sync under way, they gather in the open run.
    [[nodiscard]] bool gathers() const { return options_.sync == sync_policy::commit && syncing_; }
    // Whether a waiting caller may sync the log itself. If it does, `synced` follows `begin_sync`.
    [[nodiscard]] bool may_sync_now() const {
        return options_.sync == sync_policy::commit && !syncing_ && !is_stuck_ && !syncs_held_;
    }
    void begin_sync() { syncing_ = true; }
    [[nodiscard]] bool is_syncing() const { return syncing_; }
    // Whether the own change that ends with `last` is durable here, or what stands in for it.
    [[nodiscard]] bool is_durable(dot last) const;

    // `knows_members` is membership::knows_members in the three calls below.
    // invalid_argument if no change can ever be acknowledged at that level.
    [[nodiscard]] result<void> check(ack_level level, bool knows_members) const;
    // Calls back, through an effect, when the change is acknowledged at that level.
    void wait(const open_change::made& change, ack_level level, bool knows_members,
              instant deadline, acknowledgements::callback done);
    // Whether a majority of these members has the own change that ends with `last` on their disks.
    [[nodiscard]] bool is_at_most_of(std::vector<std::string> members, dot last) const;
    // Calls back, through an effect, once that is so.
    void wait_for_most_of(std::vector<std::string> members, dot last, instant deadline,
                          acknowledgements::callback done);
    // Answers the callers whose wait is over.
    void answer_callers(bool knows_members, bool has_list);
    [[nodiscard]] bool has_callers() const { return waiting_.size() > 0; }
    [[nodiscard]] bool waits_for_others() const { return waiting_.for_others(); }
    void cancel(const error& why);

    [[nodiscard]] instant due() const { return std::min(waiting_.deadline(), next_sync_); }
    void check_invariants(log_index log_end, const version_vector& applied) const;

private:
    [[nodiscard]] std::size_t members_for(ack_level level, bool knows_members) const;
    void report_disk(bool was_full);
    [[nodiscard]] result<dot> waited_for(dot last) const;

    const engine_options& options_;
    step_context& step_;

    log_index durable_end_{0};
    log_index spent_end_{0}; // behind the newest own run that spends rights
    version_vector durable_;
    std::optional<version_vector> confirms_at_most_;
    version_vector confirmed_;
    std::deque<dot> undurable_; // the last operation of each run from `durable_end_` on
    bool syncing_ = false;
    bool sync_asked_ = false;
    bool syncs_held_ = false;
    instant next_sync_ = instant::never();
    bool is_stuck_ = false;
    bool is_short_ = false;
    disk_claim unlogged_;
    stability of_members_;
    acknowledgements waiting_;
    struct void_part {
        std::uint64_t first = 0;
        std::optional<dot> instead;
    };
    std::map<replica_id, void_part> void_;
};

} // namespace weft
