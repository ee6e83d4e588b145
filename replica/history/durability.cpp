#include "replica/history/durability.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/operation_checks.hpp"

namespace weft {

durability::durability(const engine_options& options, step_context& step)
    : options_(options), step_(step), unlogged_(options.disk) {
    of_members_.add_member(self_member);
}

void durability::start(log_index log_end, const version_vector& applied) {
    durable_end_ = log_end;
    durable_ = applied;
    undurable_.clear();
    of_members_.seen_by(self_member, durable_);
}

void durability::start_afresh(log_index log_end, const version_vector& applied) {
    of_members_.forget_seen();
    start(log_end, applied);
}

void durability::stand_in(const std::vector<dot>& first_void, std::optional<dot> instead) {
    for (dot first : first_void) void_[first.replica] = {first.counter, instead};
    for (auto& over : waiting_.redirect([this](dot last) { return waited_for(last); }))
        step_.ask(answer{std::move(over.done), std::move(over.outcome)});
}

result<dot> durability::waited_for(dot last) const {
    auto found = void_.find(last.replica);
    if (found == void_.end() || last.counter < found->second.first) return last;
    if (found->second.instead) return waited_for(*found->second.instead);
    return fail(errc::dot_reused, "change " + to_string(last) +
                                      " was set aside by a reset, and not all such "
                                      "changes were written again: 'weft void' lists the others");
}

void durability::synced(log_index durable_end) {
    syncing_ = false;
    while (durable_end_ < durable_end && !undurable_.empty()) {
        durable_.advance(undurable_.front().replica, undurable_.front().counter);
        undurable_.pop_front();
        durable_end_ = next(durable_end_);
    }
    of_members_.seen_by(self_member, durable_);
}

void durability::written(const version_vector& operations) {
    durable_.join(operations);
    of_members_.seen_by(self_member, durable_);
}

void durability::note_disk(bool is_stuck) {
    const bool was_full = disk_full();
    is_stuck_ = is_stuck;
    report_disk(was_full);
}

void durability::note_reserve(bool is_short) {
    const bool was_full = disk_full();
    is_short_ = is_short;
    report_disk(was_full);
}

bool durability::admits(byte_view run) {
    if (is_stuck_) return false;
    if (!options_.disk || !options_.disk->is_tight()) return true;
    if (!is_short_ && claim_space(disk_use::growth, run.size())) return true;
    // A peer's deletions are a way out, too.
    if (const auto decoded = decode_run(run);
        decoded && std::ranges::none_of((*decoded)->operations, needs_quota)) {
        const bool is_large = (*decoded)->operations.size() >= limits::large_deletion_keys;
        if (claim_space(is_large ? disk_use::deletion : disk_use::small_deletion, run.size()))
            return true;
    }
    if (is_short_) return false;
    options_.disk->await(run.size());
    note_reserve(true);
    return false;
}

void durability::report_disk(bool was_full) {
    if (disk_full() == was_full) return;
    if (was_full) return step_.report(severity::info, "disk.space", "the disk has space again");
    step_.report(severity::error, "disk.space",
                 "the disk is full: local writes and remote changes are refused until there is "
                 "space; reads and sending go on" +
                     (is_stuck_ ? "" : ". " + options_.disk->remedy()));
}

void durability::want_sync() {
    if (syncing_ || undurable_.empty() || is_stuck_ || syncs_held_) {
        next_sync_ = instant::never();
        return;
    }
    bool now = options_.sync == sync_policy::commit || step_.now >= next_sync_ ||
               (options_.sync == sync_policy::none && sync_asked_);
    if (now) {
        syncing_ = true;
        sync_asked_ = false;
        next_sync_ = instant::never();
        step_.ask(sync_log{});
    } else if (next_sync_ == instant::never()) {
        next_sync_ = step_.now.after_ms(options_.sync == sync_policy::interval
                                            ? limits::sync_interval_ms
                                            : limits::lazy_sync_interval_ms);
    }
}

bool durability::is_durable(dot last) const {
    const auto valid = waited_for(last);
    return valid && durable_.covers(*valid);
}

// ---- callers

std::size_t durability::members_for(ack_level level, bool knows_members) const {
    if (level.what == ack_level::kind::majority)
        return of_members_.members() == 1 && knows_members ? 1 : acknowledgements::majority;
    return std::max<std::size_t>(level.members, 1);
}

result<void> durability::check(ack_level level, bool knows_members) const {
    std::size_t members = members_for(level, knows_members);
    if (members == acknowledgements::majority || members <= of_members_.members()) return {};
    if (!options_.join.empty() && !knows_members) return {}; // there may be as many
    return fail(errc::invalid_argument, "replicated(" + std::to_string(members) + ") of " +
                                            std::to_string(of_members_.members()) +
                                            " configured members can never be reached");
}

void durability::wait(const open_change::made& change, ack_level level, bool knows_members,
                      instant deadline, acknowledgements::callback done) {
    if (waiting_.size() >= limits::waiters_max) {
        step_.ask(answer{std::move(done),
                         fail(errc::over_limit,
                              "too many callers wait already, so this call does not wait; its "
                              "change is made, but its durability is unknown")});
        return;
    }
    bool at_once = level.what == ack_level::kind::memory || change.end == change.first.counter;
    if (at_once) {
        step_.ask(answer{std::move(done), {}});
        return;
    }
    if (auto possible = check(level, knows_members); !possible) {
        step_.ask(answer{std::move(done), std::move(possible)});
        return;
    }
    auto valid = waited_for({change.first.replica, change.end - 1});
    if (!valid) return step_.ask(answer{std::move(done), fail(valid.error())});
    dot last = *valid;
    std::size_t members = members_for(level, knows_members);
    bool asks_others = members > 1 && !waiting_.for_others();
    // If the change is not durable yet, a sync is due or is asked for here. The end of that sync brings a
    // step.
    sync_asked_ = true;
    if (options_.sync == sync_policy::none || durable_.covers(last) || asks_others ||
        deadline < waiting_.deadline()) {
        step_.again();
    }
    waiting_.wait(last, members, deadline, std::move(done));
}

bool durability::is_at_most_of(std::vector<std::string> members, dot last) const {
    std::ranges::replace(members, options_.name, self_member);
    return last.counter == 0 ||
           (durable_.covers(last) && 2 * of_members_.members_with(last, members) > members.size());
}

void durability::wait_for_most_of(std::vector<std::string> members, dot last, instant deadline,
                                  acknowledgements::callback done) {
    std::ranges::replace(members, options_.name, self_member);
    const std::size_t most = members.size() / 2 + 1;
    sync_asked_ = true;
    step_.again();
    waiting_.wait(last, most, deadline, std::move(done), std::move(members));
}

void durability::answer_callers(bool knows_members, bool has_list) {
    waiting_.knows_members(knows_members);
    for (auto& over : waiting_.collect(durable_, of_members_, step_.now)) {
        if (!over.outcome && !has_list && !options_.is_device() && of_members_.members() > 2) {
            over.outcome.error().detail +=
                ". Without a list of members, only peers and their peers can confirm: 'weft "
                "topology set mesh' makes a list";
        }
        if (!over.outcome && is_stuck_)
            over.outcome.error().detail += ". The disk is full here: it waits for space";
        step_.ask(answer{std::move(over.done), std::move(over.outcome)});
    }
}

void durability::cancel(const error& why) {
    for (auto& over : waiting_.cancel(why))
        step_.ask(answer{std::move(over.done), std::move(over.outcome)});
}

void durability::check_invariants(log_index log_end, const version_vector& applied) const {
    WEFT_CHECK(applied.covers(durable_));
    WEFT_CHECK(static_cast<std::uint64_t>(durable_end_) + undurable_.size() ==
               static_cast<std::uint64_t>(log_end));
}

} // namespace weft
