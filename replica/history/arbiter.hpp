#pragma once
#include "replica/history/merge_losses.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/history/removed_documents.hpp"
#include "replica/history/unmatched_rules.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/read_gate.hpp"
#include "replica/step/clocks.hpp"
#include "replica/step/step_context.hpp"
#include "replica/step/subscribers.hpp"
#include "replica/types/engine_options.hpp"

#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace weft {

// Owns the index of conflicts, and the decisions that are not in the audit trail yet. Finds where a change
// may have left a conflict, and has the rules decide there.
//
// In all calls `run` is the log index of the run that is being applied, or of the open run.
class arbiter {
public:
    arbiter(const engine_options& options, step_context& step, read_gate& readers,
            const clocks& clocks, subscribers& subscribers, const own_ids& ids);

    [[nodiscard]] const conflict_index& conflicts() const { return conflicts_; }
    void know(replica_id which, const incarnation& who) { conflicts_.know(which, who); }

    // Called before the replay, unless today's conflict rules always applied. `at` is the log index since
    // which they apply; nothing if that is unknown. The replay records no decisions about earlier runs.
    // Conflicts that are still open at `at` are decided there. If the replay ends before `at`, they are
    // left to the audit trail, which knows what it has: see `decides_anew`.
    void had_rules_since(std::optional<log_index> at);
    // A snapshot was loaded.
    void load(const keyspace& state, log_index at, hlc newest);
    // The replay has come to that run.
    void replay_reaches(log_index run);
    void start(log_index run);
    // Whether new rules decide the open conflicts from this start on. True until the first step.
    [[nodiscard]] bool decides_anew() const { return decides_anew_; }
    // Whether the directory was last opened with other rules, or with unknown ones.
    [[nodiscard]] bool had_other_rules() const { return !rules_since_; }
    void begin_step(const keyspace& state) {
        if (std::exchange(decides_anew_, false)) unmatched_.sample(state);
    }

    // replica_options::conflict_rules has changed, between two changes. Decides all conflicts again, and
    // tells subscribers and followers what reads differently.
    void adopt(const keyspace& state, log_index run, std::uint64_t at_ms);
    // The log index since which the rules apply, if this process has adopted them.
    [[nodiscard]] const std::optional<log_index>& adopted_at() const { return adopted_at_; }

    // An operation was applied, and left `where` contested.
    void note(const keyspace& state, const operation& op, dot at, hlc stamp, contested where) {
        if (where || examines_all_ || op.what == action::remove)
            examine(state, op, at, stamp, where);
    }
    // An operation is applied below `copies_key`.
    void note_copies(const operation& op);
    [[nodiscard]] std::set<conflict_index::place> take_copy_news() {
        return conflicts_.take_copy_news();
    }
    // Whether the change touched places that may be in conflict. If so, call `settle` when the change ends.
    [[nodiscard]] bool is_touched() const { return !touched_.empty(); }
    void settle(const keyspace& state, log_index run, std::uint64_t at_ms);
    void roll_back() { touched_.clear(); }
    // The objects of that key were hidden, or are shown again.
    void touch_key(const keyspace& state, std::string_view key, bool hidden);
    // As `settle`, for objects that expired or are shown again. That is no decision, so the audit trail gets
    // no entry.
    void settle_unrecorded(const keyspace& state, std::uint64_t at_ms);
    // The state was replaced by one that differs only in `keys`, or anywhere.
    void rebuild(const keyspace& state, log_index run, std::uint64_t at_ms,
                 const std::optional<std::vector<std::string>>& keys = {});

    // A removed document has taken these writes along. `moment` is a state that still had them.
    void note_dropped(std::span<const dropped_write> all, const std::optional<sibling>& remove,
                      const version_vector& moment, log_index run);
    [[nodiscard]] removed_documents& documents() { return documents_; }
    [[nodiscard]] merge_losses& losses() { return losses_; }
    // Records writes that a removal has taken along.
    void audit_dropped(std::span<const dropped_write> all, const std::optional<sibling>& remove,
                       log_index run);
    [[nodiscard]] instant due() const { return std::min(documents_.due(), losses_.due()); }

    // Asks to record the decisions that were made.
    void hand_out_audits();
    // Takes the decisions that the replay made. They do not say yet which replica recorded them.
    [[nodiscard]] std::vector<audit_entry> take_audits() {
        return std::exchange(decided_.entries, {});
    }
    void give_back_audits(std::vector<audit_entry> all) { decided_.entries = std::move(all); }
    // As in conflict_index: the caller fills in from the audit trail since when each conflict is open.
    void date_each(const std::function<void(audit_entry&)>& dates) { conflicts_.date_each(dates); }
    // For packed keys, as in conflict_index. Touched places are parked once they are settled.
    [[nodiscard]] sibling_listener& listener() { return conflicts_; }
    void park(const keyspace& state) {
        if (touched_.empty()) conflicts_.park_packed(state);
    }
    void before_replacement(const keyspace& state) { conflicts_.before_replacement(state); }
    [[nodiscard]] result<subscription_id> subscribe(const keyspace& state,
                                                    conflict_callback callback);

private:
    void follow_rules();
    void follow_copies() {
        examines_all_ = !conflicts_.rules().empty() || conflicts_.has_rival_copies();
    }
    void read_copy_notes(const keyspace& state);
    void decide_anew(log_index run, std::uint64_t at_ms);
    void examine(const keyspace& state, const operation& op, dot at, hlc stamp, contested where);
    void touch(const keyspace& state, const operation& op, dot at, hlc stamp, contested where);
    [[nodiscard]] std::size_t begin_decisions();
    void report_overtaken(const keyspace& state, const object& there,
                          std::vector<std::string_view>& path);
    void end_decisions(std::size_t before, log_index run, hlc stamp);

    const engine_options& options_;
    step_context& step_;
    read_gate& readers_;
    const clocks& clocks_;
    subscribers& subscribers_;
    const own_ids& ids_;

    conflict_index conflicts_;
    std::vector<conflict_index::touched> touched_; // by the change under way
    conflict_index::outcome decided_;              // entries that are not handed out yet
    removed_documents documents_;
    merge_losses losses_{conflicts_, step_};
    unmatched_rules unmatched_;
    std::optional<log_index> rules_since_ = log_index{}; // at the start
    std::optional<log_index> adopted_at_;
    bool decides_anew_ = false;
    bool examines_all_ = false; // any write may change a conflict
};

} // namespace weft
