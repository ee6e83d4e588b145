#include "replica/history/own_ids.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr const char* claim_remedy =
    "Remedy, once no other copy of this replica's directory is in use: 'weft claim'";

} // namespace

version_vector unsent_at_start(const version_vector& before, replica_id id,
                               const version_vector& applied) {
    version_vector out;
    for (const auto& e : before.entries()) {
        if (applied.covers({e.replica, e.counter})) out.set(e.replica, e.counter);
    }
    if (out.at(id) == 0) out.set(id, applied.at(id) + 1);
    return out;
}

own_ids::own_ids(step_context& step, read_gate& readers) : step_(step), readers_(readers) {}

void own_ids::start(const replica_identity& who, std::vector<replica_id> wrote) {
    WEFT_CHECK(who.id != replica_id{});
    id_ = who.id;
    predecessor_ = who.predecessor;
    forked_ = who.forked;
    past_ = std::move(wrote);
    bool is_there = std::find(past_.begin(), past_.end(), forked_) != past_.end();
    if (forked_ != replica_id{} && !is_there) past_.insert(past_.begin(), forked_);
    rights_.start(id_, who.earlier, past_);
    unsent_.clear();
    for (const auto& e : who.unsent.entries()) unsent_[e.replica] = {e.counter, e.counter};
}

void own_ids::renew(const keyspace& state, renewal how, const std::string& why) {
    read_gate::change meanwhile(readers_);
    replica_id before = std::exchange(id_, how.fresh);
    if (how.wrote) past_.push_back(before);
    if (how.forked && forked_ == replica_id{}) forked_ = before;
    predecessor_ = past_.empty() ? replica_id{} : past_.back();
    rights_.renew(id_);
    if (doubted_from(before) > how.last) unsent_.erase(before);
    unsent_[id_] = {1, 1};
    step_.store_identity_before_runs();
    step_.report(severity::warning, "identity.changed",
                 "replica id " + to_string(before) + " becomes " + to_string(id_) + ": " + why);
    report_unclaimed(state, why);
    if (forked_ == before) report_fork();
}

void own_ids::note_fork(const keyspace& state, replica_id which) {
    auto at = std::find(past_.begin(), past_.end(), which);
    if (at == past_.end() || std::find(past_.begin(), at, forked_) != at) return;
    if (forked_ == which) return;
    forked_ = which;
    lose_rights(state, "replica id " + to_string(which) + " has two histories");
    step_.store_identity();
    report_fork();
}

void own_ids::end_withholding() {
    if (std::exchange(forked_, {}) != replica_id{}) step_.store_identity();
}

void own_ids::report_fork() {
    step_.report(severity::warning, "identity.forked",
                 "replica id " + to_string(forked_) +
                     ", of this replica's past, has two histories: its directory was put back or "
                     "copied, and written to. If none of these changes has left it, it takes a "
                     "peer's state and writes them again. Until then nothing of it is sent");
}

// ---- what has left

// The stored identity says only whether anything has left, so it changes once. Nothing leaves before it is
// stored: after a crash, a peer that has such a run would else prove a fork.
void own_ids::give(unsent_part& of, std::uint64_t last, std::string_view to) {
    if (last < of.at_start) return;
    if (of.now == of.at_start) {
        of.sent_to = to;
        step_.store_identity_before_runs();
    } else if (of.sent_to != to) {
        of.sent_to.clear();
    }
    of.now = std::max(of.now, last + 1);
}

bool own_ids::may_have_left(dot operation, std::string_view but) const {
    auto found = unsent_.find(operation.replica);
    if (found == unsent_.end() || operation.counter < found->second.at_start) return true;
    return operation.counter < found->second.now && found->second.sent_to != but;
}

bool own_ids::was_never_sent(dot operation) const {
    auto found = unsent_.find(operation.replica);
    if (found == unsent_.end() || operation.counter < found->second.now) return false;
    return !is_archived_ || found->second.now == found->second.at_start;
}

void own_ids::note_archived_before(const version_vector& upto) {
    for (const auto& [which, part] : unsent_) archived_before_.advance(which, upto.at(which));
}

bool own_ids::is_unsent_only_here() const {
    return std::ranges::none_of(
        unsent_, [this](const auto& one) { return may_be_archived({one.first, one.second.now}); });
}

void own_ids::stop() {
    if (is_archived_) return;
    for (auto& [which, part] : unsent_) part.at_start = part.now;
}

std::optional<std::uint64_t> own_ids::doubted_from(replica_id which) const {
    auto found = unsent_.find(which);
    return found == unsent_.end() ? std::nullopt : std::optional(found->second.at_start);
}

void own_ids::end_doubt(replica_id which) {
    if (which != id_ && unsent_.erase(which) > 0) step_.store_identity();
}

version_vector own_ids::unsent() const {
    version_vector out;
    for (const auto& [which, part] : unsent_) {
        if (part.now == part.at_start) out.set(which, part.now);
    }
    return out;
}

bool own_ids::withholds(replica_id which, const version_vector& peer_has,
                        const version_vector& applied) const {
    auto holds = [&](replica_id past) {
        return past == forked_ || peer_has.at(past) > applied.at(past);
    };
    auto first = std::find_if(past_.begin(), past_.end(), holds);
    if (first == past_.end()) return false;
    if (which == forked_) return true;
    return which == id_ || std::find(std::next(first), past_.end(), which) != past_.end();
}

// ---- rights

void own_ids::lose_rights(const keyspace& state, const std::string& why) {
    read_gate::change meanwhile(readers_);
    if (!rights_.lose()) return;
    step_.store_identity();
    report_unclaimed(state, why);
}

void own_ids::claim(const keyspace& state, std::vector<replica_id> ids) {
    read_gate::change meanwhile(readers_);
    rights_.claim(std::move(ids));
    step_.store_identity_before_runs(); // before anything is spent
    count_unclaimed(state);
}

void own_ids::count_unclaimed(const keyspace& state) {
    unclaimed_counters_ = 0;
    if (rights_.unclaimed().empty()) return;
    for_each_bounded(state, [&](std::string_view, const bounded_store::instance& one) {
        unclaimed_counters_ += one.rights_of(rights_.unclaimed()) > 0 ? 1 : 0;
    });
}

void own_ids::report_unclaimed(const keyspace& state, const std::string& why) {
    count_unclaimed(state);
    if (unclaimed_counters_ == 0) return;
    step_.report(severity::warning, "rights.unclaimed",
                 why + ": this replica does not spend the rights that its earlier ids have on " +
                     std::to_string(unclaimed_counters_) + " bounded counters. " + claim_remedy);
}

} // namespace weft
