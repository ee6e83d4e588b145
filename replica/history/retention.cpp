#include "replica/history/retention.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {

void retention::start(log_index log_first, std::vector<snapshot_info> there) {
    log_first_ = log_first;
    snapshots_ = std::move(there);
    found_ = {};
    verify_older_ = true;
}

// ---- snapshots

void retention::add(const snapshot_info& written) {
    remove(written.at);
    snapshots_.push_back(written);
    trust(written.at);
    // It is about to be the only one.
    if (full_ || compaction_ != compaction_phase::none) is_newest_unread_ = verify_newest_ = true;
    verify_older_ = true;
    cut_wanted_ = true;
}

bool retention::remove(log_index at) {
    return std::erase_if(snapshots_, [at](const snapshot_info& s) { return s.at == at; }) > 0;
}

void retention::set_joining(bool joins) {
    if (std::exchange(joins_, joins) && !joins) cut_wanted_ = true;
}

bool retention::is_in_use(log_index at, const fetchers& of) const {
    return std::ranges::any_of(holds_, [at](const auto& e) { return e.second.from == at; }) ||
           !of(at).empty();
}

std::vector<log_index> retention::drop_old(const fetchers& of) {
    std::vector<log_index> gone;
    if (compaction_ == compaction_phase::keeps_all && !full_) return gone;
    for (std::size_t i = 0; i + kept() < snapshots_.size();) {
        log_index at = snapshots_[i].at;
        if (is_in_use(at, of)) {
            ++i;
            continue;
        }
        gone.push_back(at);
        snapshots_.erase(snapshots_.begin() + static_cast<std::ptrdiff_t>(i));
    }
    return gone;
}

std::vector<held_snapshot> retention::held_snapshots(const fetchers& of) const {
    std::vector<held_snapshot> out;
    for (std::size_t newer = snapshots_.size(); const snapshot_info& one : snapshots_) {
        std::string why = "the next start reads it";
        if (--newer == 1) why = "to fall back on if the newest is damaged";
        if (newer >= limits::snapshots_kept) {
            std::string names = of(one.at);
            why = names.empty() ? "being removed" : "fetched by " + names;
            for (const auto& [id, hold] : holds_) {
                if (hold.from == one.at) why = "for " + hold.why;
            }
        }
        out.push_back({one, std::move(why)});
    }
    return out;
}

void retention::want_verified(step_context& step) {
    if (!verifying_ && std::exchange(verify_newest_, false) && is_newest_unread_ &&
        !snapshots_.empty()) {
        verifying_ = true;
        step.ask(verify_snapshot{snapshots_.back().at});
    }
    if (snapshots_.size() < limits::snapshots_kept || compaction_ != compaction_phase::none) return;
    if (!verify_older_ || verifying_) return;
    verify_older_ = false;
    verifying_ = true;
    step.ask(verify_snapshot{snapshots_[snapshots_.size() - limits::snapshots_kept].at});
}

std::size_t retention::kept() const {
    if (joins_) return limits::snapshots_kept + (full_ ? 0 : 1);
    const bool frees = only_newest_ || compaction_ == compaction_phase::frees;
    return frees && !is_newest_unread_ ? 1 : limits::snapshots_kept;
}

void retention::set_compaction(compaction_phase now) {
    compaction_ = now;
    has_cut_ = false;
    if (now != compaction_phase::frees) return;
    cut_wanted_ = true;
    next_cut_ = {};
}

// ---- the log

void retention::disk_full() {
    full_ = cut_wanted_ = verify_newest_ = true;
    next_cut_ = {};
}

void retention::has_space() { full_ = only_newest_ = false; }

result<log_hold> retention::hold(log_index from, std::string why) {
    if (from < log_first_) {
        return fail(errc::outdated, "the log begins at run " +
                                        std::to_string(static_cast<std::uint64_t>(log_first_)) +
                                        ": what is before it is in snapshots only");
    }
    log_hold fresh{next_hold_++};
    holds_[fresh] = {from, std::move(why)};
    return fresh;
}

void retention::release(log_hold which) {
    if (holds_.erase(which) > 0) cut_wanted_ = true;
}

std::optional<log_index> retention::search_cut(instant now, bool is_urgent) {
    if (searches_cut_ || now < next_cut_) return std::nullopt;
    next_cut_ = now.after_ms(limits::log_cut_ms);
    cut_wanted_ = false;
    if (full_ && !is_newest_unread_ && snapshots_.size() < limits::snapshots_kept)
        only_newest_ = true;
    if (compaction_ == compaction_phase::keeps_all && !full_) return std::nullopt;
    if (snapshots_.size() < (is_urgent && !joins_ ? 1 : kept())) {
        has_cut_ = true; // there is nothing to cut
        return std::nullopt;
    }
    searches_cut_ = true;
    log_index before = snapshots_.front().at;
    for (const auto& [id, one] : holds_) before = std::min(before, one.from);
    return before;
}

bool retention::cut(const run_log::droppable& found) {
    searches_cut_ = false;
    bool held_since = std::any_of(holds_.begin(), holds_.end(),
                                  [&](const auto& e) { return e.second.from < found.first; });
    cut_wanted_ = found.going_bytes > 0 || held_since; // so that status knows when that is gone
    if (full_ && !is_newest_unread_ && found.going_bytes == 0 &&
        !std::exchange(only_newest_, true)) {
        cut_wanted_ = true;
        next_cut_ = {};
    }
    if (held_since) return false;
    found_ = found;
    has_cut_ = true;
    if (found.first <= log_first_) return false;
    log_first_ = found.first;
    return true;
}

std::string retention::with_holds(std::string why) const {
    for (const auto& [id, one] : holds_) {
        why += "; from run " + std::to_string(static_cast<std::uint64_t>(one.from)) + " on for " +
               one.why;
    }
    return why;
}

std::vector<held_log> retention::held_log_parts(log_index end, const behind& who) const {
    std::vector<held_log> out;
    auto add = [&](log_index first, log_index until, std::uint64_t size, std::string why) {
        if (first < until) {
            out.push_back({static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(until),
                           size, std::move(why)});
        }
    };
    if (snapshots_.size() < std::min(kept(), limits::snapshots_kept)) {
        add(log_first_, end, 0, with_holds("until there are two snapshots"));
        return out;
    }
    log_index needed = std::max(found_.needed, log_first_);
    if (found_.going_bytes > 0) add(found_.oldest, log_first_, found_.going_bytes, "being removed");
    log_index unconfirmed = std::max(found_.confirmed_end, log_first_);
    add(log_first_, unconfirmed, found_.confirmed_bytes, "in case a member is restored");
    add(unconfirmed, needed, found_.held_bytes, "not confirmed by " + who(found_.lacked));
    add(needed, end, 0, with_holds("what follows the oldest snapshot"));
    return out;
}

} // namespace weft
