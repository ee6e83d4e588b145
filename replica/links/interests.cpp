#include "replica/links/interests.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <set>

namespace weft {

interests::interests(const step_context& step, const durability& durability, const history& history,
                     sessions& sessions)
    : step_(step), durability_(durability), history_(history), sessions_(sessions) {}

void interests::forget(session_id id) {
    std::erase_if(source_of_, [id](const auto& e) { return e.second == id; });
}

bool interests::below_floor(const session& s) const {
    if (s.stands_still()) return true;
    bool whole = s.greeting.gives_whole && !history_.base();
    return !history_.applied().covers(whole ? s.greeting.their_start : s.greeting.their_floor);
}

// For each origin the session that is asked for its runs: the one that a repair found, else the plan's.
std::map<replica_id, session_id> interests::sources() const {
    std::map<replica_id, session_id> out = source_of_;
    if (ways_.via.empty() || ways_.takes_all) return out;
    std::map<std::string_view, session_id> linked;
    for (const auto& [id, s] : sessions_) {
        if (s.open && !s.state.below_floor) linked[s.name] = id;
    }
    for (const auto& [id, known] : history_.origins()) {
        auto way = ways_.via.find(known.who.member);
        if (way == ways_.via.end()) continue;
        if (auto by = linked.find(way->second); by != linked.end()) out.try_emplace(id, by->second);
    }
    return out;
}

void interests::refresh() {
    const session* rest = nullptr;
    for (const auto& [id, s] : sessions_) {
        if (s.open && !s.state.below_floor && (rest == nullptr || s.their_id < rest->their_id))
            rest = &s;
    }
    const std::map<replica_id, session_id> found = sources();
    std::map<session_id, std::set<replica_id>> found_at;
    for (const auto& [origin_id, source] : found) found_at[source].insert(origin_id);
    for (auto& [id, s] : sessions_) {
        if (!s.open || s.state.below_floor)
            continue; // the peer's log does not reach us: first its state
        interest_message want;
        std::set<replica_id>& found_here = found_at[id];
        found_here.insert(s.their_id);
        bool all = s.interest.repairing || ways_.takes_all;
        want.only_own = !all && &s != rest && found_here.size() == 1;
        if (!all && !want.only_own) {
            std::set<replica_id> elsewhere;
            for (const auto& [other_id, other] : sessions_) {
                if (other_id != id && other.open && !other.state.below_floor)
                    elsewhere.insert(other.their_id);
            }
            for (const auto& [origin_id, source] : found) elsewhere.insert(origin_id);
            // A peer that is not `rest` is asked only for the origins that were found there.
            if (&s != rest) {
                for (const auto& e : history_.applied().entries()) elsewhere.insert(e.replica);
            }
            for (replica_id origin_id : found_here) elsewhere.erase(origin_id);
            want.except.assign(elsewhere.begin(), elsewhere.end());
            // Runs of origins that are not named may come twice, at worst.
            if (want.except.size() > limits::vector_entries_max)
                want.except.resize(limits::vector_entries_max);
        }
        want.resend = s.interest.ask_resend;
        bool same = s.interest.asked_once && !want.resend &&
                    want.only_own == s.interest.asked.only_own &&
                    want.except == s.interest.asked.except;
        if (same) continue;
        s.interest.ask_resend = false;
        s.interest.asked_once = true;
        s.interest.asked = want;
        want.applied = history_.applied();
        sessions_.send(s, std::move(want));
    }
}

bool interests::check_for_repair(session& s) {
    bool changed = false;
    if (s.state.below_floor && !below_floor(s)) {
        s.state.below_floor = false;
        changed = true;
    }
    bool waits = history_.held().waits_for(
        s.id, {step_.now.ns - std::int64_t{limits::repair_ms} * 1'000'000});
    if (waits != s.interest.repairing) {
        s.interest.repairing = waits;
        changed = true;
    }
    // The peer had more of an origin at the last look, and nothing of that origin came since: from now on
    // this peer is asked for it.
    for (const auto& e : s.interest.lacked.entries()) {
        std::uint64_t have = history_.applied().at(e.replica);
        bool stands_still = have < e.counter && have == s.interest.lacked_at.at(e.replica);
        bool unreadable = s.interest.unreadable.contains(e.replica);
        if (!stands_still || unreadable || s.state.below_floor || s.asked_for(e.replica)) continue;
        // A large run may be on its way, and both links may share one thin line.
        auto brings_it = [&](const auto& other) {
            const session& from = other.second;
            return step_.now < from.flow.backlog_until && from.interest.asked_once &&
                   !from.blocked && !from.state.below_floor && from.asked_for(e.replica) &&
                   (from.their_id == e.replica || from.their_applied.at(e.replica) > have);
        };
        if (std::ranges::any_of(sessions_, brings_it)) continue;
        source_of_[e.replica] = s.id;
        changed = true;
    }
    s.interest.has_more = false;
    s.interest.lacked = {};
    for (const auto& e : s.their_applied.above(history_.applied()))
        s.interest.lacked.advance(e.replica, e.counter);
    s.interest.lacked_at = history_.applied();
    // The peer's own changes came through another peer while it had no link. Once none of them is missing, it
    // sends them itself again.
    auto sourced = source_of_.find(s.their_id);
    if (sourced != source_of_.end() && sourced->second != s.id) {
        bool lacked = std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& other) {
            return other.second.their_applied.at(s.their_id) > history_.applied().at(s.their_id);
        });
        if (!lacked) source_of_.erase(sourced);
        changed = changed || !lacked;
    }
    return changed || (s.interest.ask_resend && !durability_.disk_full());
}

bool interests::may_need_repair(const session& s) const {
    if (s.stands_still()) return false;
    return s.interest.has_more || !s.interest.lacked.empty() || s.interest.repairing ||
           s.interest.ask_resend || s.state.below_floor || history_.held().runs() > 0;
}

} // namespace weft
