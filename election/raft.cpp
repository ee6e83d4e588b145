#include "election/raft.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t pre_votes_apart_ms = 10;

} // namespace

void raft::start(hard_state on_disk, instant now) {
    mine_ = std::move(on_disk);
    now_ = missed_at_ = now;
    detector_.restart(now); // a leader gets time to be heard
}

void raft::bootstrap(std::uint64_t term, const std::string& member, instant now) {
    WEFT_CHECK(term > mine_.term);
    now_ = now;
    mine_.group = mine_.term = term;
    mine_.voted_for = mine_.self;
    mine_.newest = {{0, 0}, {{mine_.self, member}}, {}};
    committed_ = {};
    held_.clear();
    changed();
    own_vote_ = version_;
    role_ = role::candidate; // until its vote is on disk
    granted_.clear();
    retry_at_ = instant::never();
}

void raft::leave(instant now) {
    left_group_ = std::max(left_group_, mine_.group);
    mine_ = {0, mine_.self, mine_.term, mine_.voted_for, {}};
    committed_ = {};
    held_.clear();
    changed();
    follow({}, now);
}

// ---- messages

raft_message raft::to(voter_id target, raft_step what) const {
    raft_message out;
    out.what = what;
    out.group = mine_.group;
    out.from = mine_.self;
    out.to = target;
    out.term = mine_.term;
    out.newest = mine_.newest.at;
    return out;
}

raft_message raft::answer_to(const raft_message& received, bool granted) const {
    raft_message out = to(received.from, received.what);
    out.answer = true;
    out.granted = granted;
    out.ping = received.ping;
    return out;
}

void raft::once_stored(raft_message what) {
    if (stored_ == version_) {
        out_.push_back(std::move(what));
    } else {
        held_.push_back({version_, std::move(what)});
    }
}

void raft::to_others(const raft_message& what) {
    for (const voter& other : mine_.newest.voters) {
        if (other.id == mine_.self) continue;
        out_.push_back(what);
        out_.back().to = other.id;
    }
}

raft::output raft::take_output() {
    output out;
    out.send = std::exchange(out_, {});
    if (version_ > store_asked_ && store_asked_ == stored_) {
        store_asked_ = version_;
        out.store = std::pair(version_, mine_);
    }
    return out;
}

void raft::stored(std::uint64_t version, instant now) {
    now_ = now;
    stored_ = version;
    std::vector<waiting> rest;
    for (waiting& one : std::exchange(held_, {})) {
        if (one.version <= stored_) {
            out_.push_back(std::move(one.what));
        } else {
            rest.push_back(std::move(one));
        }
    }
    held_ = std::move(rest);
    count_votes(now);
    commit(now);
}

void raft::take(const raft_message& received, instant now) {
    now_ = now;
    if (received.to != mine_.self) return; // it is for an earlier vote file of this member
    if (received.group != mine_.group) {
        // A newer group takes this voter in, also from an older one that was given up.
        if (received.answer || received.group < std::max(mine_.group, left_group_ + 1)) return;
        if (received.what == raft_step::append) {
            auto entry = decode_entry(received.entry);
            if (!entry || !entry->has(mine_.self)) return;
            mine_ = {received.group, mine_.self, received.term, {}, {}};
        } else if ((received.what == raft_step::pre_vote || received.what == raft_step::vote) &&
                   mine_.term < received.group) {
            // The leader that added this voter may have died before it reached it. The voter has never
            // been in a term of that group, so it has forgotten no vote and no entry.
            mine_ = {received.group, mine_.self, received.group, {}, {}};
        } else {
            return;
        }
        committed_ = {};
        held_.clear();
        changed();
        follow({}, now);
    }
    linked_.insert(received.from);
    if (received.answer) {
        bool would_vote =
            received.what == raft_step::pre_vote && received.granted; // in the next term
        if (received.term > mine_.term && !would_vote) return see_term(received.term);
        if (received.what == raft_step::append) return on_appended(received, now);
        return on_granted(received, now);
    }
    switch (received.what) {
        case raft_step::announce: break; // the voter's owner handles it
        case raft_step::pre_vote: return on_pre_vote(received, now);
        case raft_step::vote: return on_vote(received, now);
        case raft_step::append: return on_append(received, now);
        case raft_step::take_over: return on_take_over(received, now);
    }
}

// A voter that sees a higher term becomes a follower.
void raft::see_term(std::uint64_t term) {
    if (term <= mine_.term) return;
    mine_.term = term;
    mine_.voted_for = {};
    changed();
    follow({}, now_);
}

void raft::follow(voter_id leader, instant now) {
    bool led = std::exchange(role_, role::follower) == role::leader;
    if (leader_ != leader) detector_.forget_gaps();
    leader_ = leader;
    detector_.restart(now);
    heir_ = {};
    granted_.clear();
    order_.reset();
    if (led) followers_.clear();
}

// ---- elections

bool raft::hears_leader(instant now) const {
    if (leads()) return leads_until() > now;
    return leader_ != voter_id{} && is_linked(leader_) && detector_.silent_at(times_) > now;
}

void raft::on_pre_vote(const raft_message& received, instant now) {
    bool good = received.term > mine_.term && received.newest >= mine_.newest.at &&
                !hears_leader(now) && gives_way(received, now);
    raft_message answer = answer_to(received, good);
    if (good) answer.term = received.term; // nothing is promised
    out_.push_back(answer);
}

// For a pre-vote that could be granted.
bool raft::gives_way(const raft_message& rival, instant now) {
    if (role_ == role::candidate || leads() || !order_.enter_first_round(now, times_.lease_ms()))
        return true;
    if (rival.newest > mine_.newest.at || order_.precedes(rival.from, mine_.self)) {
        role_ = role::follower;
        order_.give_way();
        return true;
    }
    if (role_ == role::follower) return true;
    // The rival may have refused this voter because it still heard the leader then.
    retry_at_ = std::min(retry_at_, asked_at_.after_ms(pre_votes_apart_ms));
    return false;
}

void raft::on_vote(const raft_message& received, instant now) {
    if (!received.handed_over && hears_leader(now))
        return out_.push_back(answer_to(received, false));
    see_term(received.term);
    bool free = mine_.voted_for == voter_id{} || mine_.voted_for == received.from;
    bool good = received.term == mine_.term && free && received.newest >= mine_.newest.at;
    if (good && mine_.voted_for != received.from) {
        mine_.voted_for = received.from;
        changed();
        follow({}, now); // gives the candidate time
    }
    once_stored(answer_to(received, good));
}

void raft::on_granted(const raft_message& received, instant now) {
    bool in_pre_vote = role_ == role::pre_candidate && received.what == raft_step::pre_vote;
    bool in_campaign = role_ == role::candidate && received.what == raft_step::vote;
    std::uint64_t wanted = mine_.term + (in_pre_vote ? 1 : 0);
    if (!received.granted || received.term != wanted || !(in_pre_vote || in_campaign)) return;
    granted_.insert(received.from);
    if (in_pre_vote) { // the ping is unsigned, because a peer may send any number
        const std::uint64_t trip_ms =
            (static_cast<std::uint64_t>(now.ns) - received.ping) / 1'000'000;
        round_trip_ms_ = static_cast<std::int64_t>(
            std::min(trip_ms, static_cast<std::uint64_t>(times_.lease_ms())));
    }
    count_votes(now);
}

void raft::count_votes(instant now) {
    if (role_ != role::pre_candidate && role_ != role::candidate) return;
    bool own = role_ == role::pre_candidate || stored_ >= own_vote_;
    std::size_t votes = own ? 1 : 0;
    for (const voter& one : mine_.newest.voters)
        votes += one.id != mine_.self && granted_.contains(one.id) ? 1 : 0;
    if (votes < mine_.newest.majority()) return;
    if (role_ == role::pre_candidate) {
        campaign(false, now);
    } else {
        lead(now);
    }
}

void raft::begin_pre_vote(instant now) {
    if (leader_ != voter_id{})
        missed_at_ = is_linked(leader_) ? detector_.heard() : detector_.link_lost();
    // Over a long distance, grants come after the question was repeated. Those of the first round add up.
    if (!order_.enter_first_round(now, times_.lease_ms()) || role_ != role::pre_candidate)
        granted_.clear();
    role_ = role::pre_candidate;
    asked_at_ = now;
    retry_at_ = now.after_ms(retry_ms());
    raft_message ask = to({}, raft_step::pre_vote);
    ask.term = mine_.term + 1;
    ask.ping = static_cast<std::uint64_t>(now.ns);
    to_others(ask);
    count_votes(now);
}

void raft::campaign(bool handed_over, instant now) {
    ++mine_.term;
    mine_.voted_for = mine_.self;
    changed();
    own_vote_ = version_;
    role_ = role::candidate;
    granted_.clear();
    asked_at_ = now;
    order_.reset();
    // No pre-vote has measured the way of a handover, and it has no rival.
    retry_at_ = now.after_ms(handed_over ? times_.lease_ms()
                                         : times_.silence_ms / 2 + retry_ms() + round_trip_ms_);
    raft_message vote = to({}, raft_step::vote);
    vote.handed_over = handed_over;
    to_others(vote);
    count_votes(now);
}

void raft::on_take_over(const raft_message& received, instant now) {
    if (received.term != mine_.term || !votes() || received.newest != mine_.newest.at) return;
    missed_at_ = now;
    campaign(true, now);
}

// When a follower asks for votes, if it hears nothing of a leader until then.
instant raft::campaigns_at() const {
    if (!votes()) return instant::never();
    if (role_ != role::follower) return retry_at_;
    bool lost = leader_ != voter_id{} && !is_linked(leader_);
    return std::max(
        order_.turn_of(mine_.self, lost ? detector_.link_lost() : detector_.silent_at(times_)),
        not_before_);
}

// ---- the leader

void raft::lead(instant now) {
    role_ = role::leader;
    leader_ = mine_.self;
    elected_at_ = now;
    followers_.clear();
    for (const voter& other : mine_.newest.voters) {
        if (other.id == mine_.self) continue;
        followers_[other.id] = {{}, granted_.contains(other.id) ? asked_at_ : instant{}, now};
    }
    next_beat_ = instant::never(); // the first entry is proposed at once
}

bool raft::may_propose() const {
    return leads() && heir_ == voter_id{} && (mine_.newest.at.term < mine_.term || committed());
}

void raft::propose(std::string content, std::vector<voter> voters, instant now) {
    WEFT_CHECK(may_propose());
    now_ = now;
    std::sort(voters.begin(), voters.end());
    if (voters != mine_.newest.voters) {
        WEFT_CHECK(has_lease());
        std::vector<voter> differ;
        std::set_symmetric_difference(voters.begin(), voters.end(), mine_.newest.voters.begin(),
                                      mine_.newest.voters.end(), std::back_inserter(differ));
        WEFT_CHECK(differ.size() == 1 && differ.front().id != mine_.self);
        followers_.erase(differ.front().id);
        if (voters.size() > mine_.newest.voters.size())
            followers_[differ.front().id] = {{}, now, now};
    }
    mine_.newest = {{mine_.term, mine_.newest.at.index + 1}, std::move(voters), std::move(content)};
    changed();
    entry_version_ = version_;
    beat(now);
}

void raft::beat(instant now) {
    next_beat_ = now.after_ms(times_.heartbeat_ms);
    for (const auto& [target, unused] : followers_) append_to(target, now);
}

void raft::append_to(voter_id target, instant now) {
    raft_message beat = to(target, raft_step::append);
    beat.committed = committed_.term == mine_.term ? committed_.index : 0;
    beat.ping = static_cast<std::uint64_t>(now.ns);
    beat.successors = order_.successors;
    if (followers_.at(target).has != mine_.newest.at) beat.entry = encode_entry(mine_.newest);
    out_.push_back(std::move(beat));
}

void raft::on_append(const raft_message& received, instant now) {
    if (received.term < mine_.term) return out_.push_back(answer_to(received, false));
    see_term(received.term);
    if (leads()) return; // its own message, which came back
    if (leader_ == received.from && is_linked(leader_)) detector_.note_gap(now);
    follow(received.from, now);
    order_.successors = received.successors;
    last_operation_ = received.operation;
    if (!received.entry.empty() && received.newest > mine_.newest.at) {
        auto entry = decode_entry(received.entry);
        if (!entry || entry->at != received.newest || entry->at.term != received.term) return;
        mine_.newest = std::move(*entry);
        changed();
    }
    if (received.newest == mine_.newest.at && received.committed == received.newest.index)
        committed_ = mine_.newest.at;
    once_stored(answer_to(received, true));
}

void raft::on_appended(const raft_message& received, instant now) {
    auto found = followers_.find(received.from);
    if (!leads() || received.term != mine_.term || !received.granted || found == followers_.end())
        return;
    follower& one = found->second;
    one.has = std::max(one.has, received.newest);
    one.heard = std::max(one.heard, instant{static_cast<std::int64_t>(received.ping)});
    one.load = received.load;
    one.fitness = received.fitness;
    commit(now);
    let_take_over();
}

void raft::commit(instant now) {
    const raft_entry& newest = mine_.newest;
    if (!leads() || newest.at.term != mine_.term || committed()) return;
    std::size_t have = stored_ >= entry_version_ ? 1 : 0;
    for (const auto& [target, one] : followers_) have += one.has == newest.at ? 1 : 0;
    if (have < newest.majority()) return;
    committed_ = newest.at;
    beat(now);
}

instant raft::majority_heard() const {
    std::vector<instant> heard{now_};
    for (const auto& [target, one] : followers_) heard.push_back(one.heard);
    std::sort(heard.rbegin(), heard.rend());
    return heard.at(mine_.newest.majority() - 1);
}

// A new leader has a whole lease to hear a majority, because its votes were asked for a round trip earlier.
instant raft::leads_until() const {
    return std::max(majority_heard(), elected_at_).after_ms(times_.lease_ms());
}

instant raft::lease_end() const {
    return has_lease() ? majority_heard().after_ms(times_.lease_ms()) : instant{};
}

void raft::hand_over(voter_id to, instant now) {
    if (!leads() || !followers_.contains(to)) return;
    heir_ = to;
    heir_until_ = now.after_ms(times_.silence_ms);
    let_take_over();
}

void raft::let_take_over() {
    if (heir_ == voter_id{} || followers_.at(heir_).has != mine_.newest.at || !committed()) return;
    out_.push_back(to(heir_, raft_step::take_over));
}

void raft::resign(instant now) {
    if (!leads()) return;
    auto next =
        std::find_if(order_.successors.begin(), order_.successors.end(), [this](voter_id one) {
            auto known = followers_.find(one);
            return known != followers_.end() && is_linked(one) &&
                   known->second.has == mine_.newest.at;
        });
    if (next != order_.successors.end()) out_.push_back(to(*next, raft_step::take_over));
    follow({}, now);
    not_before_ = now.after_ms(2 * times_.lease_ms());
}

// ---- time

void raft::linked_with(std::set<voter_id> others, instant now) {
    now_ = now;
    if (is_linked(leader_) && !others.contains(leader_)) detector_.note_link_lost(now);
    for (auto& [target, one] : followers_) {
        if (others.contains(target) && !is_linked(target)) one.linked = now;
    }
    linked_ = std::move(others);
}

void raft::tick(instant now) {
    // If this process was stopped for a while, it has not yet read what arrived meanwhile.
    bool woke_late = now.ms_since(std::min(deadline(), now)) > times_.heartbeat_ms;
    now_ = now;
    if (leads()) {
        if (leads_until() <= now) return follow({}, now);
        if (now >= heir_until_) heir_ = {};
        if (now >= next_beat_) beat(now);
        return;
    }
    if (now < campaigns_at()) return;
    if (woke_late && role_ == role::follower && is_linked(leader_)) {
        not_before_ = now.after_ms(2 * times_.heartbeat_ms);
        return;
    }
    begin_pre_vote(now);
}

instant raft::deadline() const {
    if (!leads()) return campaigns_at();
    return std::min(next_beat_, leads_until());
}

} // namespace weft
