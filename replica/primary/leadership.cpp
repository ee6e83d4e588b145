#include "replica/primary/leadership.hpp"

#include "election/voters.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t review_ms = 1'000;
constexpr std::int64_t quick_review_ms = 20; // while the leader catches up or hands over

} // namespace

// ---- the term

void leadership::begin_term(const primary_record& initial) {
    const hard_state& mine = raft_.state();
    bool is_new_group = mine.newest.content.empty();
    const primary_record& last = is_new_group ? initial : record_.newest();
    instant now = context_.now();
    std::uint64_t wall_ms = context_.readings.wall_ms;
    auto missed_ms = static_cast<std::uint64_t>(now.ms_since(raft_.missed_since()));
    primary_record next = last;
    take_role(next, {context_.self(), context_.options.region, mine.term, wall_ms,
                     is_new_group ? wall_ms : wall_ms - std::min(missed_ms, wall_ms)});
    next.group = mine.group;
    next.runs_on_ms = std::max(last.runs_on_ms, next.settings.runs_on_ms());
    jobs_.begin_term(last);
    elected_at_ = now;
    review_at_ = now;
    old_operation_ = raft_.last_operation();
    raft_.propose(encode_record(next), mine.newest.voters, now);
}

void leadership::take_role(primary_record& next, const new_leader& who) {
    const bool is_handed_over = next.next == who.name;
    std::string predecessor = next.holder;
    next = take_office(std::move(next), who);
    if (next.holder == who.name)
        catch_up_.begin(std::move(predecessor), is_handed_over, next.settings.times);
}

void leadership::end_term() {
    handover_.end();
    catch_up_.end();
    change_ = {};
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
    return next;
}

// ---- reviews

bool leadership::is_review_due() const {
    return context_.now() >= review_at_ && !record_.newest().off;
}

void leadership::review_soon() { review_at_ = std::min(review_at_, context_.now()); }

bool leadership::review(const std::optional<note_called>& note) {
    instant now = context_.now();
    review_at_ = now.after_ms(review_ms);
    measure_load();
    const hard_state& mine = raft_.state();
    std::vector<successor> others = successors();
    primary_record next = record_.newest();
    take_requests(next);
    note_runs_on(next);
    note_caught_up(next);
    if (note) {
        next.runbook = note->text;
        next.runbook_runs = note->in_progress;
    }
    next.wanted = chosen_voters();
    if (handover_.may_begin()) consider_handover(next, others);
    handover_.advance(next, others);
    if (catch_up_.is_pending() || handover_.is_under_way())
        review_at_ = now.after_ms(quick_review_ms);
    raft_.name_successors(order_of(next, others));
    if (!raft_.may_propose()) return false; // the heir was asked
    auto voters = change_voters(next);
    if (next == record_.newest() && !voters) return false;
    review_at_ = now; // review again once this record is committed
    raft_.propose(encode_record(next), voters ? *voters : mine.newest.voters, now);
    return true;
}

// What a majority has confirmed must be at a voter of each later majority. So voters do not change while this
// member catches up. A new voter must have all changes first, and so must most of those that a removal
// leaves.
std::optional<std::vector<voter>> leadership::change_voters(const primary_record& next) {
    constexpr std::int64_t prepare_ms_max = 60'000;
    const raft_entry& entry = raft_.state().newest;
    if (catch_up_.is_pending()) return std::nullopt;
    auto out = next_voters(entry.voters, raft_.state().self, next.wanted, links_.available());
    if (!out) {
        change_ = {};
    } else if (*out != change_.to) {
        const auto added =
            std::ranges::find_if(*out, [&](const voter& one) { return !entry.has(one.id); });
        change_ = {*out,
                   added != out->end()
                       ? context_.await(added->member, peer_wait::until_it_has_all, prepare_ms_max)
                       : context_.await_most_of(*out, context_.now().after_ms(prepare_ms_max))};
    }
    if (!change_.is_prepared) return std::nullopt;
    return std::exchange(change_, {}).to;
}

void leadership::on_answer(const member_awaited& answer) {
    if (answer.number != change_.wait) return;
    if (!answer.outcome) {
        change_ = {};
        return;
    }
    change_.is_prepared = true;
    review_soon();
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
            next.is_heard = context_.now() < known->second.heard.after_ms(
                                                 record_.newest().settings.times.lease_ms());
            next.ready =
                next.is_heard && link.caught_up && known->second.has.term == raft_.state().term;
            next.lag_ms = link.lag_ms;
            next.linked_ms = context_.now().ms_since(known->second.linked);
        }
        next.load = known->second.load;
        next.fitness = known->second.fitness;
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
            take_role(next, {context_.self(), context_.options.region, raft_.state().term, wall_ms,
                             wall_ms});
        } else {
            handover_.begin(request.to, std::move(why), handover::cause::request, request.drain_ms);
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
    if (catch_up_.is_pending() || next.holder != context_.self() || next.past.empty()) return;
    failover& how = next.past.front();
    if (how.caught_up_ms != 0) return;
    how.caught_up_ms = context_.readings.wall_ms;
    std::uint64_t here = cluster_.applied.at(old_operation_.replica);
    for (const linked_member& one : cluster_.links) {
        if (one.name != how.from) here = std::max(here, one.applied.at(old_operation_.replica));
    }
    if (old_operation_.replica != replica_id{} && old_operation_.counter > here) {
        how.missing_first = {old_operation_.replica, here + 1};
        how.missing = old_operation_.counter - here;
        context_.log(severity::warning, "primary.changes_missing",
                     std::to_string(how.missing) + " operations of '" + how.from + "' from " +
                         to_string(how.missing_first) + " on are at no reachable member");
    }
}

// ---- handovers

// Begins a handover that nobody requested, if another voter should be the primary.
void leadership::consider_handover(const primary_record& next,
                                   const std::vector<successor>& others) {
    const std::string& self = context_.self();
    const successor* first = next_in_line(next, others);
    auto hand_to = [&](const successor& heir, std::string why, handover::cause because) {
        handover_.begin(heir.member, std::move(why), because,
                        next.holder.empty() ? 0 : next.settings.stop_ms);
    };
    auto with_id = [&](voter_id id) { return *std::ranges::find(others, id, &successor::id); };
    // This replica leads the voters, but may not be the primary: that is for a member of the old region.
    if (next.holder.empty() && first != nullptr)
        hand_to(*first, "it is in region '" + next.region + "', as the last one",
                handover::cause::need);
    if (next.holder != self) return;
    // If no other voter is fit, the cause is probably shared, and the role would move in circles.
    const bool is_unfit = context_.fitness.level == fitness::unfit;
    if ((is_unfit || catch_up_.is_overdue()) && first != nullptr &&
        first->fitness == fitness::fit) {
        return hand_to(*first,
                       "'" + self + "' cannot serve: " +
                           (is_unfit ? context_.fitness.why : "it does not catch up"),
                       handover::cause::need);
    }
    if (catch_up_.is_pending()) return;
    if (auto own = cluster_.members.find(self); own != cluster_.members.end()) {
        auto heir = heir_of(next, own->second.priority, load_, context_.now().ms_since(elected_at_),
                            others);
        if (heir)
            hand_to(with_id(*heir), "'" + self + "' handed the role to a preferred member",
                    handover::cause::preference);
    } else if (!cluster_.members.empty() && !others.empty()) {
        hand_to(with_id(order_of(next, others).front()), "'" + self + "' is an observer",
                handover::cause::need);
    }
}

bool leadership::step_down(bool closes) {
    if (!record_.is_primary()) return false;
    if (handover_.stops_work()) {
        handover_.insist();
        return true;
    }
    const std::vector<successor> others = successors();
    const successor* heir = next_in_line(record_.newest(), others);
    const auto heard =
        static_cast<std::size_t>(std::ranges::count(others, true, &successor::is_heard));
    if (heard + 1 < raft_.state().newest.majority() || (heir == nullptr && !closes)) return false;
    handover_.begin(heir != nullptr ? heir->member : "", "'" + context_.self() + "' stops",
                    handover::cause::need, record_.newest().settings.stop_ms);
    handover_.stop_work();
    review_soon();
    return true;
}

} // namespace weft
