#include "recovery/archive/archive_check.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/backup.hpp"
#include "recovery/archive/member_areas.hpp"
#include "replica/api/replica.hpp"

#include <algorithm>

namespace weft {
namespace {

// In intervals of the archive: an hour and a day, with the default interval.
constexpr std::int64_t common_check_intervals = 360;
constexpr std::int64_t full_check_intervals = 8'640;
constexpr std::int64_t second_look_ms = 3'000; // what is on its way has come by then
constexpr int look_doublings_max = 7;
constexpr std::int64_t absent_peer_ms = 60'000; // so long it is left to a peer to bring changes
constexpr std::size_t findings_told_max = 10;

std::string area_text(const std::string& area) {
    return area.empty() ? "the common area" : "area '" + area + "'";
}

bool is_within(const missing_runs& one, const std::vector<missing_runs>& all) {
    return std::ranges::any_of(all, [&](const missing_runs& other) {
        return other.origin == one.origin && other.first <= one.first && one.end <= other.end;
    });
}

bool is_catching_up(driver& engine) {
    return engine.with_core([](core& c) {
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open && !s.caught_up &&
                s.flow.last_run_at.after_ms(second_look_ms) > c.basics.step.now)
                return true;
        }
        return c.data.transfer.incoming().has_value();
    });
}

// Whether a fork has healed that the full backup with these origins does not know of. The archive may have
// runs of the side that gave way, and a restore has to begin behind them.
bool has_healed_since(const keyspace& state, const std::vector<image_origin>& saved) {
    const object* notes = state.find({&forks_key, 1}, {type_kind::map});
    if (notes == nullptr) return false;
    version_vector covered;
    for (const image_origin& one : saved) covered.advance(one.id, one.counter);
    bool out = false;
    notes->for_each_dot([&](dot one) { out = out || !covered.covers(one); });
    return out;
}

// A replica that finds more of its own id in `archived` takes a new one.
brought_runs::answer bring(driver& area, std::vector<shared_bytes> runs,
                           const version_vector& archived) {
    bundle_content brought;
    brought.cluster = area.options().cluster;
    brought.member = area.options().name;
    brought.runs = std::move(runs);
    replica_id own = area.with_core([](core& c) { return c.identity().id; });
    if (archived.at(own) > 0) brought.has.advance(own, archived.at(own));
    auto answer = std::make_shared<brought_runs::answer>();
    if (!brought.runs.empty() || !brought.has.empty())
        area.happened(brought_runs{std::move(brought), answer});
    return *answer;
}

bool is_archiving(driver& area) {
    return area.with_core([](core& c) {
        return c.data.marks.archived() && c.data.marks.archived()->status.error.empty();
    });
}

// Peers are quicker than the archive, and have what it has let expire.
bool peers_may_bring(driver& member, driver& area, instant lacks_since) {
    if (is_catching_up(member) || is_catching_up(area)) return true;
    std::vector<std::string> others = other_full_members(member);
    auto linked = std::ranges::count_if(
        others, [&](const std::string& name) { return is_linked_with(member, name); });
    bool awaits = area.with_core([](core& c) { return c.data.initial_sync.awaits(); });
    if (awaits && linked > 0) return true;
    return (awaits || linked < std::ssize(others)) &&
           member.now().ms_since(lacks_since) < absent_peer_ms;
}

} // namespace

archive_check::archive_check(const std::shared_ptr<driver>& member)
    : archive_(member, member->options().archive.url, member->options().archive.store),
      interval_ms_(member->options().archive.interval_ms), answer_ms_(2 * interval_ms_ + 1'000) {}

void archive_check::look_at(const std::string& area) {
    inquiry& there = open_[area];
    there.due = {};
    there.backed_up = false;
}

void archive_check::tick(driver& member) {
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

void archive_check::take_areas(driver& member, const result<names>& archived) {
    if (archived) {
        next_all_ = member.now().after_ms(full_check_intervals * interval_ms_);
        for (const std::string& area : *archived) open_.try_emplace(area);
        for (const std::string& area : held_areas(member)) open_.try_emplace(area);
    }
    send_request(member);
}

// One request at a time, which stays until all members have had a round.
void archive_check::send_request(driver& member) {
    bool is_out = request_ends_ != instant::never();
    if (is_out ? member.now() < request_ends_ : wanted_.empty()) return go_on(member);
    archive_.run<void>([name = member.options().name, all = wanted_](
                           repository& in) { return replace_request(in.store(), name, all); },
                       *this, &archive_check::take_request);
}

void archive_check::take_request(driver& member, const result<void>& sent) {
    bool is_out = !sent || !wanted_.empty();
    request_ends_ = is_out ? member.now().after_ms(answer_ms_) : instant::never();
    for (const missing_runs& one : std::exchange(wanted_, {})) {
        auto there = open_.find(one.area);
        if (there == open_.end()) continue;
        there->second.answered = request_ends_;
        if (!sent) there->second.asked.clear(); // the next look asks again
    }
    go_on(member);
}

void archive_check::go_on(driver& member) {
    auto is_due = [&](const auto& one) { return one.second.due <= member.now(); };
    auto next = std::find_if(open_.upper_bound(area_), open_.end(), is_due);
    if (next == open_.end()) next = std::ranges::find_if(open_, is_due);
    busy_ = next != open_.end() && !member.finishing();
    if (!busy_) return;
    area_ = next->first;
    next->second.due = instant::never();
    if (!area_.empty() && (next->second.looks > 0 || !hash_of_closed_area(member, area_)))
        kept_ = open_held_area(member, area_).value_or(nullptr);
    version_vector archived;
    std::optional<version_vector> applied;
    if (area_.empty() || kept_) {
        area_of(member).with_core([&](core& c) {
            applied = c.applied();
            if (c.data.marks.archived()) archived = c.data.marks.archived()->upto;
        });
    }
    archive_.run<archive_survey>(
        [area = area_, archived, applied](repository& in) {
            return survey_archive(in.store(), area, archived, applied);
        },
        *this, &archive_check::take_survey);
}

driver& archive_check::area_of(driver& member) const { return kept_ ? kept_->engine() : member; }

void archive_check::take_survey(driver& member, const result<archive_survey>& found) {
    inquiry& here = open_[area_];
    if (!found) {
        if (found.error().code == errc::log_damaged)
            findings_[area_].missing = {in_area(area_, found.error()).detail};
        return end_look(member, true);
    }
    if (!area_.empty() && (!kept_ || kept_->engine().closed())) {
        auto hash = hash_of_closed_area(member, area_);
        bool is_equal = hash && found->hashes.contains(*hash) && found->holes.missing.empty() &&
                        found->holes.gaps.empty();
        if (is_equal) findings_.erase(area_);
        bool has_stopped = here.looks > 0; // the status says so
        if (!is_equal && !has_stopped) here.due = {};
        return end_look(member, false);
    }
    driver& area = area_of(member);
    judge_holes(member, area, *found);
    if (begin_fetching(member, area, *found)) return fetch();
    bool awaits_answer = !found->holes.gaps.empty() && member.now() < here.answered;
    bool lacks = !found->holes.missing.empty() || !findings_[area_].missing.empty();
    end_look(member, lacks || awaits_answer || here.lacks_since);
}

void archive_check::judge_holes(driver& member, driver& area, const archive_survey& found) {
    inquiry& here = open_[area_];
    findings& told = findings_[area_];
    bool was_whole = told.missing.empty();
    told.missing.clear();
    told.gaps.clear();
    bool needs_state = false;
    for (const missing_runs& one : found.holes.gaps) told.gaps.push_back(to_string(one));
    for (const missing_runs& one : found.holes.missing) {
        if (!is_within(one, here.asked) || member.now() < here.answered) continue;
        told.missing.push_back(to_string(one));
        needs_state = needs_state || !found.restorable.covers({one.origin, one.end - 1});
    }
    for (const auto* all : {&found.holes.missing, &found.holes.gaps}) {
        for (const missing_runs& one : *all) {
            if (is_within(one, here.asked)) continue;
            here.asked.push_back(one);
            here.answered = instant::never(); // until the request is out
            wanted_.push_back(one);
        }
    }
    bool has_hole = !told.missing.empty();
    if (area.with_core([&](core& c) { return has_healed_since(c.state(), found.newest_state); })) {
        told.missing.push_back("a full backup of " + area_text(area_) +
                               " from after its fork, without which a restore may be refused");
        back_up(member, area);
    }
    if (was_whole && has_hole) {
        member.environment().events.on({severity::warning, "archive.hole",
                                        archive_.place() + " lacks " + told.missing.front() +
                                            ", and no member that archives has them in its log"});
    }
    bool has_all = area.with_core([&](core& c) { return c.applied().covers(found.newest); });
    if (needs_state && has_all) back_up(member, area);
}

void archive_check::back_up(driver& member, driver& area) {
    if (std::exchange(open_[area_].backed_up, true)) return;
    const archive_options& where = member.options().archive;
    begin_backup(area.shared_from_this(), where.url, {.store = where.store},
                 [weak = weak_from_this(), name = area_](const result<backup_status>& made) {
                     auto self = weak.lock();
                     if (!self) return;
                     inquiry& again = self->open_[name];
                     again.backed_up = made.has_value();
                     if (made) again.due = {};
                 });
}

// Only what the last look found is fetched: newer changes may be on their way.
bool archive_check::begin_fetching(driver& member, driver& area, const archive_survey& found) {
    inquiry& here = open_[area_];
    auto heads = area.with_core([](core& c) { return c.data.history.heads(); });
    run_order order{found.runs, vector_of(heads), {}};
    version_vector lacked;
    for (const auto& e : found.newest.above(order.have)) {
        // What a member wrote after its removal returns only as new changes.
        auto whose = found.members.find(e.replica);
        bool was_removed = whose != found.members.end() && member.with_core([&](core& c) {
            return !c.links.membership.listed().removals_of(whose->second).empty();
        });
        if (was_removed) {
            if (!told_removed_.insert(e.replica).second) continue;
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
    for (const origin_state& one : heads) order.heads[one.origin] = one.last;
    order.upto = std::move(lacked);
    fetching_ = std::make_shared<run_order>(std::move(order));
    newest_state_ = found.newest_state;
    fetched_changes_ = 0;
    return true;
}

void archive_check::fetch() {
    archive_.run<std::vector<shared_bytes>>(
        [from = fetching_](repository&) { return from->next(); }, *this, &archive_check::take_runs);
}

void archive_check::take_runs(driver& member, const result<std::vector<shared_bytes>>& runs) {
    driver& area = area_of(member);
    if (!runs) return end_fetching(member, runs.error().detail);
    if (runs->empty() || area.closed()) {
        return end_fetching(member,
                            "the archive has no unbroken log of them. To get them, stop this "
                            "member and make its directory anew with 'weft restore --replace'");
    }
    brought_runs::answer answer = bring(area, *runs, fetching_->have);
    fetched_changes_ += answer.changes;
    if (answer.refused) return end_fetching(member, answer.refused->detail);
    fetch();
}

void archive_check::end_fetching(driver& member, const std::string& why_not_all) {
    event_sink& events = member.environment().events;
    if (fetched_changes_ > 0) {
        events.on({severity::info, "archive.fetched",
                   std::to_string(fetched_changes_) + " changes of " + area_text(area_) +
                       " that no peer brought were fetched from " + archive_.place()});
    }
    auto order = std::exchange(fetching_, nullptr);
    version_vector has = area_of(member).with_core([](core& c) { return c.applied(); });
    for (replica_id origin : order->forked) { // links report forks, and settle them
        has.advance(origin, order->upto.at(origin));
        auto saved = std::ranges::find(newest_state_, origin, &image_origin::id);
        if (saved != newest_state_.end() && saved->last == order->heads[origin]) continue;
        if (is_archiving(area_of(member)))
            back_up(member, area_of(member)); // else it is on the doubted side
        events.on(
            {severity::warning, "archive.other_history",
             archive_.place() + " has changes of replica id " + to_string(origin) + " in " +
                 area_text(area_) +
                 " that do not continue those here; moments since the fork may not be restorable"});
    }
    std::uint64_t left = order->upto.operations_beyond(has);
    std::vector<std::string>& told = findings_[area_].only_there;
    bool is_news = told.empty();
    told.clear();
    if (left > 0) {
        told.push_back(std::to_string(left) + " operations of " + area_text(area_) + ": " +
                       why_not_all);
        if (is_news) {
            events.on({severity::warning, "archive.has_more",
                       archive_.place() + " has what this member lacks, " + told.front()});
        }
    }
    end_look(member, left > 0 || !open_[area_].asked.empty());
}

void archive_check::end_look(driver& member, bool again) {
    kept_.reset();
    inquiry& here = open_[area_];
    if (again) {
        std::int64_t wait_ms = second_look_ms << std::clamp(here.looks - 4, 0, look_doublings_max);
        here.due = std::min(here.due, member.now().after_ms(wait_ms));
    }
    ++here.looks;
    if (here.due == instant::never()) open_.erase(area_);
    const findings& told = findings_[area_];
    if (told.missing.empty() && told.gaps.empty() && told.only_there.empty())
        findings_.erase(area_);
    go_on(member);
}

void archive_check::describe(archive_status& out) const {
    auto gather = [this](std::vector<std::string> findings::* which) {
        std::vector<std::string> all;
        std::size_t count = 0;
        for (const auto& [area, found] : findings_) {
            for (const std::string& one : found.*which) {
                if (count++ < findings_told_max) all.push_back(one);
            }
        }
        if (count > all.size()) all.push_back(std::to_string(count - all.size()) + " more");
        return all;
    };
    out.missing = gather(&findings::missing);
    out.gaps = gather(&findings::gaps);
    out.only_there = gather(&findings::only_there);
}

} // namespace weft
