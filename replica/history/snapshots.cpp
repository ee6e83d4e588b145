#include "replica/history/snapshots.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

snapshots::snapshots(const engine_options& options, step_context& step, durability& durability,
                     history& history)
    : options_(options), step_(step), durability_(durability), history_(history) {}

void snapshots::start(log_index log_first, std::vector<snapshot_info> there) {
    retention_.start(log_first, std::move(there));
    at_newest_ = history_.loaded();
    restart_interval();
    if (options_.was_checked_lately) retention_.trust_older();
    if (const auto& all = retention_.snapshots();
        !all.empty() && all.back().at == history_.loaded_at())
        size_.note(history_.loaded_state_bytes(), all.back().size_bytes);
    is_overdue_ = is_due_by_size();
    // The interval counts across starts: a program may never run that long at a time.
    auto oldest = history_.oldest_replayed();
    if (!oldest || options_.snapshot_interval_ms == 0) return;
    std::uint64_t age_ms = step_.wall_ms - std::min(oldest->ms(), step_.wall_ms);
    std::uint64_t left_ms =
        options_.snapshot_interval_ms - std::min(age_ms, options_.snapshot_interval_ms);
    interval_due_ = step_.now.after_ms(static_cast<std::int64_t>(left_ms));
    is_overdue_ = is_overdue_ || left_ms == 0;
}

void snapshots::await_overdue(callback on_taken) {
    if (writes_overdue()) current_waiters_.push_back(std::move(on_taken));
}

void snapshots::restart_interval() {
    if (options_.snapshot_interval_ms > 0)
        interval_due_ =
            step_.now.after_ms(static_cast<std::int64_t>(options_.snapshot_interval_ms));
}

void snapshots::take(callback on_taken) {
    if (next_waiters_.size() >= limits::waiters_max) {
        auto refused = [on_taken = std::move(on_taken)](const result<void>& why) {
            on_taken(fail(why.error()));
        };
        step_.ask(answer{refused, fail(errc::over_limit, "too many callers wait already")});
        return;
    }
    next_waiters_.push_back(std::move(on_taken));
    step_.again();
}

void snapshots::take_for_peer() {
    if (!in_progress_ && next_waiters_.empty()) take([](const result<snapshot_info>&) {});
}

// ---- when one is taken

bool snapshots::grew_since_newest() const {
    const auto& all = retention_.snapshots();
    return history_.tail().end() > (all.empty() ? log_index{0} : all.back().at);
}

bool snapshots::is_due_by_size() const {
    std::uint64_t most = options_.snapshot_log_bytes;
    if (!options_.is_common()) // thousands of small areas must not each keep a long log
        most = std::min(most, std::max(limits::area_snapshot_log_bytes, history_.state_bytes()));
    return most > 0 && bytes_since() >= most;
}

std::uint64_t snapshots::expected_bytes() const {
    const auto& all = retention_.snapshots();
    return size_.of(history_.objects(), bytes_since() + (all.empty() ? 0 : all.back().size_bytes));
}

// Whether a new snapshot is so much smaller than what it replaces that a low disk is worth the work.
bool snapshots::frees_space() const {
    if (!low_disk_due_) return false;
    constexpr std::uint64_t gain_bytes_min = 4'096;
    const auto& all = retention_.snapshots();
    const std::uint64_t stored = bytes_since() + (all.empty() ? 0 : all.back().size_bytes);
    const std::uint64_t fresh = expected_bytes();
    std::uint64_t gain = fresh / 8;
    if (durability_.disk_full()) gain = std::min(gain, options_.disk->base_bytes() / 4);
    return stored >= fresh + gain + gain_bytes_min;
}

// When the next snapshot is due, if nobody asks for one and nothing more is written.
instant snapshots::next_due() const {
    if (in_progress_ || durability_.is_stuck() || !grew_since_newest()) return instant::never();
    const instant due = is_due_by_size() || replacing_ || frees_space() ? step_.now : interval_due_;
    const disk_use use = options_.is_common() ? disk_use::snapshot : disk_use::area_snapshot;
    if (!lacked_room_ || !options_.disk->fits(use, expected_bytes()))
        return std::max(due, not_before_);
    constexpr std::int64_t pause_ms = 200; // the estimate may be wrong again
    return std::max(due, not_before_.after_ms(pause_ms - limits::snapshot_retry_ms));
}

instant snapshots::due() const { return std::min(next_due(), retention_.due()); }

void snapshots::tick() {
    want_snapshot();
    retention_.want_verified(step_);
}

void snapshots::want_snapshot() {
    if (durability_.is_stuck() && grew_since_newest()) return refuse_callers();
    if (!in_progress_) {
        bool asked = !next_waiters_.empty();
        if (asked && !grew_since_newest()) {
            const auto& all = retention_.snapshots();
            if (retention_.compaction() != compaction_phase::none)
                end_segment(history_.tail().end());
            answer_all(next_waiters_, all.empty() ? snapshot_info{} : all.back());
            return;
        }
        if (!asked && step_.now < next_due()) return;
        in_progress_ = true;
        taken_ = history_.image();
        end_segment(taken_->header.at);
        logged_at_taken_ = history_.logged_bytes();
        // Later callers wait for the next snapshot; this one may lack their changes.
        current_waiters_ = std::exchange(next_waiters_, {});
    }
    // A snapshot that is visible proves that the log was durable up to it.
    if (!taken_) return;
    if (durability_.durable_end() >= taken_->header.at) {
        at_taken_ = taken_->header.vector();
        taken_state_bytes_ = taken_->objects.state_bytes();
        step_.ask(write_snapshot{*std::exchange(taken_, std::nullopt)});
    } else {
        durability_.ask_for_sync();
    }
}

// The log goes by whole segments. On a small disk even a small one is worth a file of its own.
void snapshots::end_segment(log_index at) {
    step_.ask(end_log_segment{at, retention_.compaction() != compaction_phase::none ||
                                      low_disk_due_.has_value()});
}

// The disk is full: nobody waits for a snapshot until there is space. A snapshot of a joined state is kept.
void snapshots::refuse_callers() {
    error why{errc::disk_full, "no snapshot is written until there is space"};
    answer_all(next_waiters_, fail(why));
    if (!taken_ || writes_joined_) return;
    taken_.reset();
    in_progress_ = false;
    answer_all(current_waiters_, fail(why));
}

void snapshots::on_written(const snapshot_written& written,
                           const retention::fetchers& fetchers_of) {
    // After a snapshot of a joined state none is taken until that state is ours.
    in_progress_ = std::exchange(writes_joined_, false);
    if (written.what.size_bytes > 0) size_.note(taken_state_bytes_, written.what.size_bytes);
    lacked_room_ = written.failed && written.what.size_bytes > 0;
    if (written.failed) {
        not_before_ = step_.now.after_ms(limits::snapshot_retry_ms);
        step_.report(severity::warning, "snapshot.failed",
                     to_string(*written.failed) + "; the log is kept, and another is tried in " +
                         std::to_string(limits::snapshot_retry_ms / 1000) + " s");
        answer_all(current_waiters_, fail(*written.failed));
        return;
    }
    replacing_ = is_overdue_ = false;
    not_before_ = {};
    const std::vector<snapshot_info>& all = retention_.snapshots();
    bool was_idle =
        !all.empty() && all.back().at != written.what.at && !wrote_between(at_newest_, at_taken_);
    idle_before_ = was_idle ? std::optional(all.back().at) : std::nullopt;
    at_newest_ = at_taken_;
    retention_.add(written.what);
    logged_at_newest_ = logged_at_taken_;
    restart_interval();
    step_.report(severity::info, "snapshot.written",
                 "at log run " + std::to_string(static_cast<std::uint64_t>(written.what.at)) +
                     ", " + std::to_string(written.what.size_bytes) + " bytes");
    if (!drop_old(fetchers_of)) step_.store_identity();
    answer_all(current_waiters_, written.what);
}

bool snapshots::wrote_between(const version_vector& from, const version_vector& to) const {
    return std::ranges::any_of(to.above(from), [this](const auto& e) {
        return history_.name_of(e.replica) == options_.name;
    });
}

void snapshots::answer_all(std::vector<callback>& whose, const result<snapshot_info>& outcome) {
    for (auto& on_taken : std::exchange(whose, {})) {
        step_.ask(answer{
            [on_taken = std::move(on_taken), outcome](const result<void>&) { on_taken(outcome); },
            {}});
    }
}

void snapshots::cancel(const error& why) {
    answer_all(current_waiters_, fail(why));
    answer_all(next_waiters_, fail(why));
}

void snapshots::begin_join() {
    in_progress_ = true;
    retention_.set_joining(true);
    logged_at_taken_ = history_.logged_bytes();
}

void snapshots::write_joined(const state_image& joined) {
    taken_ = joined;
    writes_joined_ = true;
}

void snapshots::end_join() {
    in_progress_ = writes_joined_ = false;
    retention_.set_joining(false);
}

// No start can use a snapshot from before a difference, but a revert of this member's own changes can. So a
// series of differences must not push out the snapshot, or the log, that those changes begin with.
void snapshots::end_difference() {
    constexpr std::uint64_t kept_runs_max = 1'000;
    end_join();
    const std::vector<snapshot_info>& all = retention_.snapshots();
    if (!idle_before_ || all.size() < 2) return;
    log_index older = all.size() > 2 ? all[all.size() - 3].at : retention_.log_first();
    auto runs = static_cast<std::uint64_t>(all.back().at) - static_cast<std::uint64_t>(older);
    if (runs <= kept_runs_max && (all.size() > 2 || older == log_index{}))
        superseded_ = idle_before_;
}

void snapshots::start_afresh(const snapshot_info& only) {
    end_join();
    retention_.start(only.at, {only});
    restart_interval();
    logged_at_newest_ = history_.logged_bytes();
    replace_lost(); // one to fall back on
}

// ---- what may go

// The identity is stored first, without the dropped snapshots. So a file that the identity lists, and that is
// missing, was really lost.
bool snapshots::drop_old(const retention::fetchers& fetchers_of) {
    auto superseded = std::exchange(superseded_, std::nullopt);
    if (superseded && !retention_.is_in_use(*superseded, fetchers_of)) remove(*superseded);
    auto gone = retention_.drop_old(fetchers_of);
    if (gone.empty()) return false;
    step_.store_identity();
    for (log_index at : gone) step_.ask(remove_snapshot{at});
    return true;
}

void snapshots::remove(log_index at) {
    retention_.remove(at);
    step_.store_identity();
    step_.ask(remove_snapshot{at});
}

void snapshots::lose(log_index at, const error& why) {
    if (!retention_.remove(at)) return;
    step_.store_identity();
    step_.ask(set_aside_snapshot{at, why});
    replace_lost();
}

void snapshots::on_verified(const snapshot_verified& verified) {
    retention_.verified();
    if (!verified.failed) retention_.trust(verified.at);
    if (!verified.failed || verified.failed->code == errc::not_found) return; // it has gone since
    if (verified.failed->code == errc::log_damaged) return lose(verified.at, *verified.failed);
    step_.report(severity::warning, "snapshot.unreadable", to_string(*verified.failed));
}

void snapshots::follow_disk(bool is_low) {
    if (is_low && step_.now >= low_disk_due_.value_or(instant())) {
        retention_.disk_full();
        low_disk_due_ = step_.now.after_ms(limits::log_cut_ms);
    } else if (!is_low && std::exchange(low_disk_due_, std::nullopt) && !durability_.is_stuck()) {
        retention_.has_space();
    }
}

void snapshots::disk_has_space() {
    if (low_disk_due_) return;
    retention_.has_space();
    if (retention_.snapshots().size() == 1) replace_lost(); // one to fall back on
}

void snapshots::want_log_cut(log_index needed,
                             const std::function<void(find_log_cut&)>& name_seen) {
    auto before = retention_.search_cut(step_.now, is_log_full());
    if (!before) return;
    find_log_cut asked{std::min(*before, needed), {}, retention_.is_disk_full()};
    asked.is_exact = retention_.keeps_only_newest();
    name_seen(asked);
    step_.ask(std::move(asked));
}

void snapshots::on_log_cut_found(const log_cut_found& cut, const retention::behind& who_lacks) {
    const run_log::droppable& found = cut.what;
    bool begins_later = retention_.cut(found);
    if (is_log_full()) retention_.want_cut(); // so that writes soon work again after a confirmation
    if (!begins_later) return;
    history_.raise_floor(found.floor);
    if (found.by_limit) {
        step_.report(severity::warning, "log.limit",
                     "the log reached its limit, or the disk has little space: its runs before " +
                         std::to_string(static_cast<std::uint64_t>(found.first)) + " go, though " +
                         who_lacks(found.floor) +
                         " did not confirm them and may have to fetch the state instead");
    }
    step_.store_identity();
    step_.ask(drop_log{found.first});
}

} // namespace weft
