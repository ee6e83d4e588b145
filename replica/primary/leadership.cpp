#include "replica/primary/leadership.hpp"

#include "election/voters.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t review_ms = 1'000;
constexpr std::int64_t quick_review_ms = 20; // while the leader catches up or hands over
// Changes that have not come after this time count as lost with the old primary.
constexpr std::int64_t catch_up_ms = 60'000;

// The first successor in the order, if it is ready. Otherwise null.
const successor* first_if_ready(const std::vector<successor>& others,
                                const std::vector<voter_id>& in_order) {
    if (in_order.empty()) return nullptr;
    auto first = std::ranges::find(others, in_order.front(), &successor::id);
    return first != others.end() && first->ready ? &*first : nullptr;
}

} // namespace

// ---- the term

void leadership::begin_term(const primary_record& initial) {
    const hard_state& mine = raft_.state();
    bool is_new_group = mine.newest.content.empty();
    const primary_record& last = is_new_group ? initial : record_.newest();
    instant now = context_.now();
    std::uint64_t wall_ms = context_.readings.wall_ms;
    auto missed_ms = static_cast<std::uint64_t>(now.ms_since(raft_.missed_since()));
    primary_record next =
        take_office(last, {context_.self(), context_.options.region, mine.term, wall_ms,
                           is_new_group ? wall_ms : wall_ms - std::min(missed_ms, wall_ms)});
    next.group = mine.group;
    next.runs_on_ms = std::max(last.runs_on_ms, next.settings.runs_on_ms());
    jobs_.begin_term(last);
    elected_at_ = now;
    review_at_ = now;
    old_operation_ = raft_.last_operation();
    catch_up_until_ = now.after_ms(catch_up_ms);
    catch_up_target_.emplace();
    for (const linked_member& one : cluster_.links) catch_up_target_->join(one.applied);
    raft_.propose(encode_record(next), mine.newest.voters, now);
}

void leadership::end_term() {
    handover_.reset();
    catch_up_target_.reset();
    review_at_ = instant::never();
    jobs_.end_term();
}

instant leadership::deadline() const {
    instant now = context_.now();
    instant next = instant::never();
    if (raft_.leads()) {
        const primary_record& newest = record_.newest();
        if (raft_.may_propose() && !newest.off) next = review_at_;
        if (!raft_.followers().empty()) // to watch the disk and to renew the jobs' lease
            next = std::min(next, now.after_ms(newest.settings.times.silence_ms / 4));
        if (jobs_.starts_at() > now) next = std::min(next, jobs_.starts_at());
    }
    if (!handover_) return next;
    return std::min(next,
                    now < handover_->drained_by ? handover_->drained_by : handover_->give_up_at);
}

// ---- reviews

bool leadership::is_review_due() const {
    return context_.now() >= review_at_ && !record_.newest().off;
}

void leadership::review_soon() { review_at_ = std::min(review_at_, context_.now()); }

bool leadership::review(const std::optional<note_called>& note) {
    instant now = context_.now();
    review_at_ = now.after_ms(catch_up_target_ ? quick_review_ms : review_ms);
    measure_load();
    const hard_state& mine = raft_.state();
    std::vector<successor> others = successors();
    std::vector<voter_id> in_order = order_of(record_.newest(), others);
    primary_record next = record_.newest();
    take_requests(next);
    note_runs_on(next);
    note_caught_up(next);
    if (note) {
        next.runbook = note->text;
        next.runbook_runs = note->in_progress;
    }
    next.wanted = chosen_voters();
    if (!handover_) consider_handover(next, others, in_order);
    if (handover_) continue_handover(next);
    raft_.name_successors(std::move(in_order));
    if (!raft_.may_propose()) return false; // the heir was asked
    auto voters = next_voters(mine.newest.voters, mine.self, next.wanted, links_.available());
    if (next == record_.newest() && !voters) return false;
    review_at_ = now; // review again once this record is committed
    raft_.propose(encode_record(next), voters ? *voters : mine.newest.voters, now);
    return true;
}

void leadership::measure_load() {
    const election_readings& read = context_.readings;
    std::int64_t over_us = (read.now.ns - measured_at_.ns) / 1'000;
    if (over_us < review_ms * 500) return;
    load_ = static_cast<std::uint32_t>((read.busy_us - busy_us_) * 1'000 /
                                       static_cast<std::uint64_t>(over_us));
    busy_us_ = read.busy_us;
    measured_at_ = read.now;
}

std::vector<successor> leadership::successors() const {
    std::vector<successor> out;
    for (const voter& one : raft_.state().newest.voters) {
        auto known = raft_.followers().find(one.id);
        if (known == raft_.followers().end()) continue;
        successor next;
        next.id = one.id;
        next.member = one.member;
        if (auto listed = cluster_.members.find(one.member); listed != cluster_.members.end()) {
            next.region = listed->second.region;
            next.priority = listed->second.priority;
        }
        for (const linked_member& link : cluster_.links) {
            if (link.name != one.member) continue;
            next.ready = link.caught_up && known->second.has == raft_.state().newest.at;
            next.lag_ms = link.lag_ms;
            next.linked_ms = context_.now().ms_since(known->second.linked);
        }
        next.load = known->second.load;
        out.push_back(std::move(next));
    }
    return out;
}

std::vector<std::string> leadership::chosen_voters() const {
    std::vector<eligible_member> all;
    all.reserve(cluster_.members.size());
    for (const auto& [name, one] : cluster_.members) all.push_back(one);
    std::vector<std::string> out = spread_voters(std::move(all), raft_.state().newest.voters,
                                                 context_.self(), links_.available());
    if (out.empty()) out.push_back(context_.self()); // the list of members has just begun
    return out;
}

void leadership::take_requests(primary_record& next) {
    for (const auto& [member, request] : std::exchange(cluster_.requests, {})) {
        // If the removal fails, the request is read and removed again.
        context_.add(write_request{member, std::nullopt});
        if (request.token != next.token) continue; // the request was for another primary
        if (request.settings) next.settings = *request.settings;
        next.off = next.off || request.off;
        bool fresh = !request.runbook.empty() && !next.runbook.starts_with(request.runbook);
        if (fresh && !next.runbook_runs) {
            next.runbook = request.runbook;
            next.runbook_runs = true;
        }
        if (request.to.empty() || request.to == next.holder) continue;
        std::string why = "it was chosen at '" + member + "'";
        if (request.to == context_.self()) { // it leads, and nobody is the primary
            std::uint64_t wall_ms = context_.readings.wall_ms;
            next.next = request.to;
            next.why = why;
            next = take_office(next, {context_.self(), context_.options.region, raft_.state().term,
                                      wall_ms, wall_ms});
        } else {
            begin_handover(request.to, std::move(why), request.drain_ms);
        }
    }
}

// New settings may give jobs less time to stop. That time counts only once no job runs that was promised the
// longer time.
void leadership::note_runs_on(primary_record& next) const {
    instant now = context_.now();
    instant settings_since = std::max(elected_at_, record_.settings_since());
    bool settled = next.settings == record_.newest().settings && now >= jobs_.starts_at() &&
                   now.ms_since(settings_since) > next.runs_on_ms;
    std::int64_t own_ms = next.settings.runs_on_ms();
    next.runs_on_ms = settled ? own_ms : std::max(next.runs_on_ms, own_ms);
}

void leadership::note_caught_up(primary_record& next) {
    if (!catch_up_target_ || next.past.empty()) return;
    if (!cluster_.applied.covers(*catch_up_target_) && context_.now() < catch_up_until_) return;
    failover& how = next.past.front();
    how.caught_up_ms = context_.readings.wall_ms;
    std::uint64_t here = cluster_.applied.at(old_operation_.replica);
    if (old_operation_.replica != replica_id{} && old_operation_.counter > here) {
        how.missing_first = {old_operation_.replica, here + 1};
        how.missing = old_operation_.counter - here;
        context_.log(severity::warning, "primary.changes_missing",
                     std::to_string(how.missing) + " operations of '" + how.from + "' from " +
                         to_string(how.missing_first) + " on are at no reachable member");
    }
    catch_up_target_.reset();
}

// ---- handovers

// Begins a handover that nobody requested, if another voter should be the primary.
void leadership::consider_handover(const primary_record& next, const std::vector<successor>& others,
                                   const std::vector<voter_id>& in_order) {
    const std::string& self = context_.self();
    // This replica leads the voters, but may not be the primary: that is for a member of the old region.
    if (next.holder.empty() && next.settings.by != promotion::hand) {
        const successor* heir = first_if_ready(others, in_order);
        if (heir != nullptr && heir->region == next.region)
            begin_handover(heir->member, "it is in region '" + next.region + "', as the last one",
                           0);
    }
    if (next.holder != self || catch_up_target_) return;
    auto name_of = [&](voter_id id) {
        return std::ranges::find(others, id, &successor::id)->member;
    };
    if (auto own = cluster_.members.find(self); own != cluster_.members.end()) {
        auto heir = heir_of(next, own->second.priority, load_, context_.now().ms_since(elected_at_),
                            others);
        if (heir)
            begin_handover(name_of(*heir), "'" + self + "' handed the role to a preferred member",
                           next.settings.stop_ms);
    } else if (!cluster_.members.empty() && !in_order.empty()) {
        begin_handover(name_of(in_order.front()), "'" + self + "' is an observer",
                       next.settings.stop_ms);
    }
}

bool leadership::step_down() {
    std::vector<successor> others = successors();
    const successor* heir = first_if_ready(others, order_of(record_.newest(), others));
    if (!record_.is_primary() || heir == nullptr) return false;
    if (!handover_)
        begin_handover(heir->member, "'" + context_.self() + "' stops",
                       record_.newest().settings.stop_ms);
    return true;
}

void leadership::begin_handover(const std::string& to, std::string why, std::int64_t drain_ms) {
    context_.log(severity::info, "primary.hands_over", "to '" + to + "': " + why);
    handover_ = handover{to, std::move(why), context_.now().after_ms(drain_ms), false,
                         context_.now().after_ms(drain_ms + catch_up_ms)};
    jobs_.forbid(std::max(drain_ms, record_.newest().settings.stop_ms));
}

// Once the jobs here have ended, all voters learn who the next primary is. Then that member is asked to start
// an election.
void leadership::continue_handover(primary_record& next) {
    instant now = context_.now();
    const std::vector<voter>& voters = raft_.state().newest.voters;
    auto heir = std::ranges::find(voters, handover_->to, &voter::member);
    if (now >= handover_->give_up_at || heir == voters.end()) {
        context_.log(severity::warning, "primary.not_handed_over",
                     "'" + handover_->to + "' was not elected: this replica stays the primary");
        next.next.clear();
        next.released = false;
        handover_.reset();
        return;
    }
    review_at_ = std::min(review_at_, now.after_ms(quick_review_ms));
    bool drained = context_.readings.jobs_running == 0;
    if (!drained && now < handover_->drained_by) return;
    if (next.next != handover_->to) {
        next.next = handover_->to;
        next.why = handover_->why;
        // What ran on an earlier primary may not have ended yet.
        next.released = drained && now >= jobs_.starts_at();
        return;
    }
    raft_.hand_over(heir->id, now);
    if (!std::exchange(handover_->asked, true))
        handover_->give_up_at = now.after_ms(3 * next.settings.times.silence_ms);
}

} // namespace weft
