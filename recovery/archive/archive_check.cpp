#include "recovery/archive/archive_check.hpp"

#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/backup.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

// In intervals of the archive: an hour and a day, with the default interval.
constexpr std::int64_t common_check_intervals = 360;
constexpr std::int64_t full_check_intervals = 8'640;
constexpr std::int64_t recheck_ms = 3'000; // what is on its way has come by then
constexpr int check_doublings_max = 7;
constexpr std::int64_t absent_peer_ms = 60'000; // so long it is left to a peer to bring changes
constexpr std::int64_t open_fork_intervals = 6; // so long it is left to the links to settle a fork
constexpr std::size_t findings_reported_max = 10;

std::string area_text(const std::string& area) {
    return area.empty() ? "the common area" : "area '" + area + "'";
}

bool is_within(const missing_runs& one, const std::vector<missing_runs>& all) {
    return std::ranges::any_of(all, [&](const missing_runs& other) {
        return other.origin == one.origin && other.first <= one.first && one.end <= other.end;
    });
}

// A replica that finds more of its own id in `archived` takes a new one.
applied_runs bring(engine_port& area, std::vector<shared_bytes> runs,
                   const version_vector& archived) {
    bundle_content brought;
    brought.cluster = area.options().cluster;
    brought.member = area.options().name;
    brought.runs = std::move(runs);
    replica_id own = area.identity().id;
    if (archived.at(own) > 0) brought.has.advance(own, archived.at(own));
    if (brought.runs.empty() && brought.has.empty()) return {};
    return area.apply_runs(std::move(brought));
}

// Peers are quicker than the archive, and have what it has let expire.
bool peers_may_bring(engine_port& member, engine_port& area, instant lacks_since) {
    if (member.is_catching_up(recheck_ms) || area.is_catching_up(recheck_ms)) return true;
    std::vector<std::string> others = member.other_full_members();
    auto linked = std::ranges::count_if(
        others, [&](const std::string& name) { return member.is_linked_with(name); });
    bool awaits = area.position().awaits_initial_sync;
    if (awaits && linked > 0) return true;
    return (awaits || linked < std::ssize(others)) &&
           member.now().ms_since(lacks_since) < absent_peer_ms;
}

} // namespace

archive_check::archive_check(const std::shared_ptr<engine_port>& member)
    : archive_(member, member->options().archive.url, member->options().archive.store),
      interval_ms_(member->options().archive.interval_ms), answer_ms_(2 * interval_ms_ + 1'000) {}

void archive_check::request_check(const std::string& area, const found_forks& forks) {
    inquiry& there = open_[area];
    there.forks = forks;
    there.due = {};
    there.backed_up = false;
    there.bridged.clear();
    there.rests_at.reset();
}

void archive_check::list_for(const std::string& area) {
    if (std::ranges::count(listed_, area) > 0) return;
    listed_.push_back(area);
    archive_.run<version_vector>(
        [area](repository& in) -> result<version_vector> {
            auto found = survey_archive(in.store(), area, {}, {}, {});
            if (!found) return fail(found.error());
            return found->newest;
        },
        *this, &archive_check::take_listing);
}

void archive_check::take_listing(engine_port& member, const result<version_vector>& newest) {
    const std::string area = std::move(listed_.front());
    listed_.pop_front();
    if (member.take_archive_listing(area, newest ? std::optional(*newest) : std::nullopt) &&
        !findings_.contains(area))
        open_.try_emplace(area);
}

void archive_check::tick(engine_port& member, const std::set<std::string>& silent) {
    silent_ = silent;
    if (busy_ || member.finishing()) return;
    busy_ = true;
    if (member.now() >= next_common_) {
        next_common_ = member.now().after_ms(common_check_intervals * interval_ms_);
        open_.try_emplace("");
    }
    if (member.now() < next_all_) return send_request(member);
    archive_.run<names>([](repository& in) { return archived_areas(in.store()); }, *this,
                        &archive_check::take_areas);
}

void archive_check::take_areas(engine_port& member, const result<names>& archived) {
    if (archived) {
        next_all_ = member.now().after_ms(full_check_intervals * interval_ms_);
        for (const std::string& area : *archived) {
            open_[area].bridged.clear();
            open_[area].rests_at.reset();
        }
        for (const std::string& area : member.held_areas()) open_.try_emplace(area);
    }
    send_request(member);
}

// One request at a time, which stays until all members have had a round.
void archive_check::send_request(engine_port& member) {
    bool is_out = request_ends_ != instant::never();
    if (is_out ? member.now() < request_ends_ : wanted_.empty()) return go_on(member);
    archive_.run<void>([name = member.options().name, all = wanted_](
                           repository& in) { return replace_request(in.store(), name, all); },
                       *this, &archive_check::take_request);
}

void archive_check::take_request(engine_port& member, const result<void>& sent) {
    bool is_out = !sent || !wanted_.empty();
    request_ends_ = is_out ? member.now().after_ms(answer_ms_) : instant::never();
    for (const missing_runs& one : std::exchange(wanted_, {})) {
        auto there = open_.find(one.area);
        if (there == open_.end()) continue;
        there->second.answered = request_ends_;
        if (!sent) there->second.asked.clear(); // the next check asks again
    }
    go_on(member);
}

void archive_check::go_on(engine_port& member) {
    auto is_due = [&](const auto& one) { return one.second.due <= member.now(); };
    auto next = std::find_if(open_.upper_bound(area_), open_.end(), is_due);
    if (next == open_.end()) next = std::ranges::find_if(open_, is_due);
    busy_ = next != open_.end() && !member.finishing();
    if (!busy_) return;
    area_ = next->first;
    next->second.due = instant::never();
    if (next->second.rests_at && next->second.rests_at != member.hash_of_closed_area(area_))
        next->second.rests_at.reset();
    if (!area_.empty() && next->second.bridged.empty() && !next->second.rests_at &&
        (next->second.checks > 0 || !member.hash_of_closed_area(area_)))
        kept_ = member.open_area(area_).value_or(nullptr);
    version_vector archived;
    std::optional<timeline_claim> claim;
    if (area_.empty() || kept_) {
        claim = claim_of(area_of(member));
        if (auto part = area_of(member).archived()) archived = std::move(part->upto);
    }
    archive_.run<archive_survey>(
        [area = area_, archived, claim,
         forks = next->second.forks](repository& in) -> result<archive_survey> {
            if (!claim) return survey_archive(in.store(), area, archived, {}, {});
            auto begun = begin_timeline(*open_area_objects(in.store(), area), *claim);
            if (!begun) return fail(begun.error());
            return survey_archive(in.store(), area, archived, claim,
                                  *begun == 0 ? forks : found_forks());
        },
        *this, &archive_check::take_survey);
}

engine_port& archive_check::area_of(engine_port& member) const {
    return kept_ ? engine_port::of(*kept_) : member;
}

void archive_check::take_survey(engine_port& member, const result<archive_survey>& found) {
    inquiry& here = open_[area_];
    if (!found) {
        if (found.error().code == errc::log_damaged)
            findings_[area_].missing = {in_area(area_, found.error()).detail};
        return end_check(member, true);
    }
    findings_[area_].ended = found->ended;
    if (here.rests_at) return end_check(member, !findings_[area_].only_there.empty());
    if (!here.bridged.empty()) {
        if (here.bridged != found->holes.missing) request_check(area_);
        return end_check(member, true);
    }
    if (!area_.empty() && (!kept_ || engine_port::of(*kept_).closed())) {
        auto hash = member.hash_of_closed_area(area_);
        bool is_equal = hash && found->hashes.contains(*hash) && found->holes.missing.empty() &&
                        found->holes.gaps.empty();
        if (is_equal) findings_[area_] = {{}, {}, {}, found->ended};
        bool has_stopped = here.checks > 0; // the status says so
        if (!is_equal && !has_stopped) here.due = {};
        return end_check(member, false);
    }
    engine_port& area = area_of(member);
    std::uint64_t before = std::exchange(here.timeline, found->timeline);
    if (!found->forks.empty() && (before == 0 || before == found->timeline))
        return settle_fork(member, area, *found);
    here.forks.clear(); // the next round names those that a new timeline has left
    here.forked_since.reset();
    if (!found->forks.empty()) return end_check(member, true);
    judge_holes(member, area, *found);
    if (begin_fetching(member, area, *found)) return fetch();
    bool awaits_answer = !found->holes.gaps.empty() && member.now() < here.answered;
    bool lacks = !found->holes.missing.empty() || !findings_[area_].missing.empty();
    end_check(member, lacks || awaits_answer || here.lacks_since);
}

// No verdict is here, or go_on would have begun the timeline. Links bring one if a peer has the other branch.
void archive_check::settle_fork(engine_port& member, engine_port& area,
                                const archive_survey& found) {
    inquiry& here = open_[area_];
    replica_id own = area.identity().id;
    if (found.newest.at(own) > area.position().seen.at(own))
        (void)bring(area, {}, found.newest); // before it uses more counters twice
    if (!here.forked_since) here.forked_since = member.now();
    bool is_early = member.has_other_members() &&
                    member.now().ms_since(*here.forked_since) < open_fork_intervals * interval_ms_;
    std::set<std::string> opposed = found.on_its_branch;
    for (const peer_session& s : area.sessions()) opposed.erase(s.name); // a link would show it
    bool is_opposed = std::ranges::any_of(opposed, [&](const std::string& name) {
        return name != member.options().name && !silent_.contains(name) &&
               !member.was_removed(name);
    });
    if (is_early || is_opposed || area.has_open_fork()) return end_check(member, true);
    archive_.run<std::uint64_t>(
        [name = area_, claim = claim_of(area, found.forks)](repository& in) {
            return begin_timeline(*open_area_objects(in.store(), name), claim);
        },
        *this, &archive_check::take_timeline);
}

void archive_check::take_timeline(engine_port& member, const result<std::uint64_t>& number) {
    if (number && *number != 0) {
        inquiry& here = open_[area_];
        here.forks.clear();
        here.forked_since.reset();
        here.checks = 1;
        member.environment().events.on(
            {severity::warning, "archive.timeline",
             archive_.place() + " has another branch of " + area_text(area_) +
                 ", which no member has brought. Timeline " + std::to_string(*number) +
                 " begins with what this member has; 'weft backups timelines' shows what has "
                 "ended"});
    }
    end_check(member, true);
}

void archive_check::judge_holes(engine_port& member, engine_port& area,
                                const archive_survey& found) {
    inquiry& here = open_[area_];
    findings& reported = findings_[area_];
    bool was_whole = reported.missing.empty();
    reported.missing.clear();
    reported.gaps.clear();
    bool needs_state = false;
    bool can_bridge = false;
    version_vector applied = area.position().applied;
    for (const missing_runs& one : found.holes.gaps) reported.gaps.push_back(to_string(one));
    for (const missing_runs& one : found.holes.missing) {
        if (!is_within(one, here.asked) || member.now() < here.answered) continue;
        reported.missing.push_back(to_string(one));
        dot last{one.origin, one.end - 1};
        needs_state = needs_state || !found.restorable.covers(last);
        can_bridge = can_bridge || (!found.restorable.covers(last) && applied.covers(last));
    }
    for (const auto* all : {&found.holes.missing, &found.holes.gaps}) {
        for (const missing_runs& one : *all) {
            if (is_within(one, here.asked)) continue;
            here.asked.push_back(one);
            here.answered = instant::never(); // until the request is out
            wanted_.push_back(one);
        }
    }
    bool has_hole = !reported.missing.empty();
    bool has_healed = has_healed_since(area, found.newest_state);
    if (has_healed) {
        reported.missing.push_back("a full backup of " + area_text(area_) +
                                   " from after its fork, without which a restore may be refused");
        back_up(member, area);
    }
    if (was_whole && has_hole) {
        member.environment().events.on({severity::warning, "archive.hole",
                                        archive_.place() + " lacks " + reported.missing.front() +
                                            ", and no member that archives has them in its log"});
    }
    bool has_all = applied.covers(found.newest);
    if (can_bridge || (needs_state && has_all)) back_up(member, area);
    if (!area_.empty() && has_all && !needs_state && !has_healed && member.now() >= here.answered)
        here.bridged = found.holes.missing;
}

void archive_check::back_up(engine_port& member, engine_port& area) {
    if (std::exchange(open_[area_].backed_up, true)) return;
    const archive_options& where = member.options().archive;
    begin_backup(area.shared(), where.url, {.store = where.store},
                 [weak = weak_from_this(), name = area_](const result<backup_status>& made) {
                     auto self = weak.lock();
                     if (!self) return;
                     inquiry& again = self->open_[name];
                     again.backed_up = made.has_value();
                     again.rests_at.reset();
                     if (made) again.due = {};
                 });
}

// Only what the last check found is fetched: newer changes may be on their way.
bool archive_check::begin_fetching(engine_port& member, engine_port& area,
                                   const archive_survey& found) {
    inquiry& here = open_[area_];
    auto heads = area.heads();
    run_order order{found.runs, vector_of(heads), {}};
    version_vector lacked;
    for (const auto& e : found.newest.above(order.have)) {
        // What a member wrote after its removal returns only as new changes.
        auto whose = found.members.find(e.replica);
        bool was_removed = whose != found.members.end() && member.was_removed(whose->second);
        if (was_removed) {
            if (!reported_removed_.insert(e.replica).second) continue;
            member.environment().events.on(
                {severity::warning, "archive.has_more",
                 archive_.place() + " has " + std::to_string(e.counter - order.have.at(e.replica)) +
                     " operations of " + area_text(area_) + " that this member lacks, by '" +
                     whose->second +
                     "', which was removed. They are not fetched, because --rejoin writes them "
                     "again. If its directory is lost, 'weft restore' into another one shows "
                     "them"});
            continue;
        }
        lacked.advance(e.replica, e.counter);
        if (here.awaited.at(e.replica) > order.have.at(e.replica))
            order.upto.advance(e.replica, e.counter);
        order.heads[e.replica] = {};
    }
    bool is_first = here.awaited.empty();
    here.awaited = lacked;
    if (lacked.empty() || (order.upto.empty() && !is_first)) {
        here.lacks_since.reset();
        findings_[area_].only_there.clear();
        return false;
    }
    (void)bring(area, {}, lacked); // at once, before it writes over a tail that it has lost
    if (!here.lacks_since) here.lacks_since = member.now();
    if (is_first || peers_may_bring(member, area, *here.lacks_since)) return false;
    if (found.has_open_fork) {
        findings_[area_].only_there = {"changes of " + area_text(area_) +
                                       ", which are not fetched while it has two branches"};
        return false;
    }
    for (const origin_state& one : heads) order.heads[one.origin] = one.last;
    area.with_state([&](locked_state& locked) {
        for (const auto& e : lacked.entries()) {
            for (const origin_state& end : void_runs_of(locked.objects(), e.replica))
                order.void_runs.insert(end.last);
        }
    });
    order.upto = std::move(lacked);
    fetching_ = std::make_shared<run_order>(std::move(order));
    fetched_changes_ = 0;
    return true;
}

void archive_check::fetch() {
    archive_.run<std::vector<shared_bytes>>(
        [from = fetching_](repository&) { return from->next(); }, *this, &archive_check::take_runs);
}

void archive_check::take_runs(engine_port& member, const result<std::vector<shared_bytes>>& runs) {
    engine_port& area = area_of(member);
    if (!runs) return end_fetching(member, runs.error().detail);
    if (runs->empty() || area.closed()) {
        return end_fetching(member,
                            "the archive has no unbroken log of them. To get them, stop this "
                            "member and make its directory anew with 'weft restore --replace'");
    }
    applied_runs answer = bring(area, *runs, fetching_->have);
    fetched_changes_ += answer.changes;
    if (answer.refused) return end_fetching(member, answer.refused->detail);
    fetch();
}

void archive_check::end_fetching(engine_port& member, const std::string& why_not_all) {
    event_sink& events = member.environment().events;
    if (fetched_changes_ > 0) {
        events.on({severity::info, "archive.fetched",
                   std::to_string(fetched_changes_) + " changes of " + area_text(area_) +
                       " that no peer brought were fetched from " + archive_.place()});
    }
    auto order = std::exchange(fetching_, nullptr);
    version_vector has = area_of(member).position().applied;
    for (replica_id origin : order->forked) // void runs, or a fork that the next check settles
        has.advance(origin, order->upto.at(origin));
    std::uint64_t left = order->upto.operations_beyond(has);
    std::vector<std::string>& reported = findings_[area_].only_there;
    bool is_news = reported.empty();
    reported.clear();
    if (left > 0) {
        reported.push_back(std::to_string(left) + " operations of " + area_text(area_) + ": " +
                           why_not_all);
        if (is_news) {
            events.on({severity::warning, "archive.has_more",
                       archive_.place() + " has what this member lacks, " + reported.front()});
        }
    }
    if (left > 0 && fetched_changes_ == 0 && member.now() >= open_[area_].answered)
        let_rest(member);
    end_check(member, left > 0 || !open_[area_].asked.empty());
}

void archive_check::let_rest(engine_port& member) {
    if (area_.empty()) return;
    bool is_open = kept_ && !area_of(member).closed();
    open_[area_].rests_at = !is_open
                                ? member.hash_of_closed_area(area_)
                                : area_of(member).with_state([](locked_state& locked) {
                                      return area_hash(locked.seen(), locked.objects().digest());
                                  });
}

void archive_check::end_check(engine_port& member, bool again) {
    inquiry& here = open_[area_];
    if (!again && here.due == instant::never() && !findings_[area_].ended.empty()) {
        let_rest(member);
        again = true;
    }
    kept_.reset();
    if (again) {
        std::int64_t wait_ms = recheck_ms << std::clamp(here.checks - 4, 0, check_doublings_max);
        here.due = std::min(here.due, member.now().after_ms(wait_ms));
    }
    ++here.checks;
    if (here.due == instant::never()) open_.erase(area_);
    const findings& reported = findings_[area_];
    if (reported.missing.empty() && reported.gaps.empty() && reported.only_there.empty() &&
        reported.ended.empty())
        findings_.erase(area_);
    go_on(member);
}

void archive_check::describe(archive_status& out) const {
    auto gather = [this](std::vector<std::string> findings::* which) {
        std::vector<std::string> all;
        std::size_t count = 0;
        for (const auto& [area, found] : findings_) {
            for (const std::string& one : found.*which) {
                if (count++ < findings_reported_max) all.push_back(one);
            }
        }
        if (count > all.size()) all.push_back(std::to_string(count - all.size()) + " more");
        return all;
    };
    out.missing = gather(&findings::missing);
    out.gaps = gather(&findings::gaps);
    out.only_there = gather(&findings::only_there);
    for (const auto& [area, found] : findings_) {
        if (found.ended.empty() || out.only_there.size() > findings_reported_max) continue;
        out.only_there.push_back(found.ended + " of " + area_text(area) +
                                 " on a timeline that has ended: 'weft backups timelines' names "
                                 "them, to be exported or dropped");
    }
}

} // namespace weft
