#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/primary/elector.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

// What a leader decides for all voters, and what everybody is told of the primary.
namespace weft {
namespace {

constexpr std::int64_t look_ms = 1'000; // how often a leader looks whether something is to change
constexpr std::int64_t soon_ms = 20;    // while others bring what it lacks
// Changes that have not come after this time count as lost with the old primary.
constexpr std::int64_t catch_up_ms = 60'000;
constexpr std::int64_t copy_again_ms = 1'000; // after the record could not be written into the data
// The most by which the clocks of two machines drift apart during a lease.
constexpr std::int64_t clocks_apart_percent = 5;

} // namespace

void elector::read_entry() {
    const raft_entry& newest = raft_.state().newest;
    auto agree = [this] {
        if (!raft_.committed() || agreed_at_ == entry_at_) return;
        if (agreed_.settings != entry_.settings) reign_.settings_since = clock();
        agreed_at_ = entry_at_;
        agreed_ = entry_;
        if (entry_.group != 0) raft_.set_times(entry_.settings.times);
        status_changed_ = true;
    };
    if (entry_at_ == newest.at) return agree();
    entry_at_ = newest.at;
    auto read = decode_record(newest.content);
    entry_ = read && !newest.content.empty() ? std::move(*read) : primary_record{};
    // A leader's lease grows only once the others know of it.
    if (entry_.group != 0 && !raft_.leads()) raft_.set_times(entry_.settings.times);
    agree();
}

// What this replica knows of the primary: the newest entry that the voters committed, if it heard of that, or
// else what the primary wrote into the data.
const primary_record& elector::record() const {
    bool heard = agreed_.group != 0 && agreed_.group == raft_.state().group &&
                 agreed_.group >= seen_.copy.group && agreed_at_ >= seen_.copy.at;
    return heard ? agreed_ : seen_.copy;
}

// A group counts only once its record is in the data. That is how all other members learn of it, so that they
// found no group themselves.
bool elector::is_primary() const {
    return raft_.reigns() && seen_.copy.group == raft_.state().group &&
           entry_.holder == of_.options().name && entry_.token == raft_.state().term &&
           raft_.reigns_until() > clock();
}

// Whether this replica would hear of another primary: it is linked with the present one, or with most of the
// voters, or hears of them through other members.
bool elector::can_be_heard(const primary_record& now) const {
    if (is_linked(now.holder) || (!seen_.all_linked && !raft_.votes() && !seen_.links.empty()))
        return true;
    auto there = std::count_if(
        seen_.copy.voting.begin(), seen_.copy.voting.end(),
        [&](const std::string& one) { return one == of_.options().name || is_linked(one); });
    return static_cast<std::size_t>(there) > seen_.copy.voting.size() / 2;
}

// Whether most of those that elect were removed from the cluster for good.
bool elector::voters_removed(const primary_record& now) const {
    if (now.group == 0 || seen_.members.empty() || seen_.copy.voting.empty()) return false;
    auto left = std::count_if(seen_.copy.voting.begin(), seen_.copy.voting.end(),
                              [&](const std::string& one) { return seen_.members.contains(one); });
    return seen_.removed || static_cast<std::size_t>(left) <= seen_.copy.voting.size() / 2;
}

// ---- the leader

bool elector::decide() {
    if (!raft_.may_propose()) return false;
    const hard_state& mine = raft_.state();
    if (mine.newest.at.term == mine.term) return change_record();
    begin_term();
    return true;
}

void elector::begin_term() {
    const hard_state& mine = raft_.state();
    const primary_record last = mine.newest.content.empty() ? reign_.founded : entry_;
    std::uint64_t wall_ms = of_.wall_ms();
    auto missed_ms = static_cast<std::uint64_t>(clock().ms_since(raft_.missed_since()));
    bool founds = mine.newest.content.empty();
    primary_record next =
        take_office(last, {of_.options().name, of_.options().region, mine.term, wall_ms,
                           founds ? wall_ms : wall_ms - std::min(missed_ms, wall_ms)});
    next.group = mine.group;
    // A job of the last primary may still run until its lease has ended and its time to stop is over.
    reign_.jobs_at = last.released
                         ? clock()
                         : clock().after_ms(last.runs_on_ms * (100 + clocks_apart_percent) / 100);
    next.runs_on_ms = std::max(last.runs_on_ms, next.settings.runs_on_ms());
    reign_.settings_since = clock();
    reign_.since = clock();
    reign_.next_look = clock();
    reign_.old_operation = raft_.last_operation();
    reign_.caught_up_by = clock().after_ms(catch_up_ms);
    reign_.target.emplace();
    for (const linked_member& one : seen_.links) reign_.target->join(one.applied);
    raft_.propose(encode_record(next), mine.newest.voters, clock());
}

void elector::end_term() {
    reign_.handover.reset();
    reign_.target.reset();
    reign_.next_look = instant::never();
    reign_.jobs_at = instant::never();
}

void elector::measure_load() {
    std::int64_t over_us = (clock().ns - reign_.busy_at.ns) / 1'000;
    if (over_us < look_ms * 500) return;
    std::uint64_t busy_us = of_.busy_us();
    reign_.load = static_cast<std::uint32_t>((busy_us - reign_.busy_us) * 1'000 /
                                             static_cast<std::uint64_t>(over_us));
    reign_.busy_us = busy_us;
    reign_.busy_at = clock();
}

std::vector<successor> elector::successors() const {
    std::vector<successor> out;
    for (const voter& one : raft_.state().newest.voters) {
        auto known = raft_.followers().find(one.id);
        if (known == raft_.followers().end()) continue;
        successor next;
        next.id = one.id;
        next.member = one.member;
        if (auto listed = seen_.members.find(one.member); listed != seen_.members.end()) {
            next.region = listed->second.region;
            next.priority = listed->second.priority;
        }
        for (const linked_member& link : seen_.links) {
            if (link.name != one.member) continue;
            next.ready = link.caught_up && known->second.has == raft_.state().newest.at;
            next.lag_ms = link.lag_ms;
            next.linked_ms = clock().ms_since(known->second.linked);
        }
        next.load = known->second.load;
        out.push_back(std::move(next));
    }
    return out;
}

std::vector<std::string> elector::chosen_voters() const {
    std::vector<eligible_member> all;
    all.reserve(seen_.members.size());
    for (const auto& [name, one] : seen_.members) all.push_back(one);
    std::vector<std::string> out = choose_voters(std::move(all));
    if (out.empty()) out.push_back(of_.options().name); // the list of members has just begun
    return out;
}

std::vector<voter> elector::voters_here() const {
    std::vector<voter> out;
    for (const linked_member& one : seen_.links) {
        auto said = announced_.find(one.name);
        if (one.caught_up && said != announced_.end()) out.push_back({said->second, one.name});
    }
    return out;
}

// Proposes a new record if something in it has to change. True if it did.
bool elector::change_record() {
    if (clock() < reign_.next_look || entry_.off) return false;
    reign_.next_look = clock().after_ms(reign_.target ? soon_ms : look_ms);
    of_.on_loop([this] {
        seen_.links = of_.unlocked_core().common->election_state.linked(clock());
        seen_.applied = of_.unlocked_core().applied();
    });
    measure_load();
    const hard_state& mine = raft_.state();
    const std::string& self = of_.options().name;
    std::vector<successor> others = successors();
    std::vector<voter_id> in_order = order_of(entry_, others);
    primary_record next = entry_;
    take_wishes(next);
    note_runs_on(next);
    note_caught_up(next);
    if (note_) {
        next.runbook = note_->text;
        next.runbook_runs = note_->runs;
    }
    next.wanted = chosen_voters();
    bool holds = next.holder == self;
    auto own = seen_.members.find(self);
    auto name_of = [&](voter_id id) {
        return std::find_if(others.begin(), others.end(), [&](auto& one) { return one.id == id; })
            ->member;
    };
    if (holds && !reign_.handover && !reign_.target) {
        if (own == seen_.members.end() && !seen_.members.empty() && !in_order.empty()) {
            begin_leaving(name_of(in_order.front()), "'" + self + "' is an observer",
                          next.settings.stop_ms);
        } else if (own != seen_.members.end()) {
            auto heir = heir_of(next, own->second.priority, reign_.load,
                                clock().ms_since(reign_.since), others);
            if (heir)
                begin_leaving(name_of(*heir), "'" + self + "' gave it to who is preferred",
                              next.settings.stop_ms);
        }
    }
    // This replica leads the voters, but may not be the primary: that is for a member of the old region.
    if (next.holder.empty() && !reign_.handover && next.settings.by != promotion::hand) {
        auto heir = std::find_if(others.begin(), others.end(), [&](const successor& one) {
            return !in_order.empty() && one.id == in_order.front() && one.ready &&
                   one.region == next.region;
        });
        if (heir != others.end())
            begin_leaving(heir->member, "it is in region '" + next.region + "', as the last one",
                          0);
    }
    hand_over(next);
    raft_.name_successors(std::move(in_order));
    if (!raft_.may_propose()) return false; // the heir was asked
    auto voters = next_voters(mine.newest.voters, mine.self, next.wanted, voters_here());
    if (next == entry_ && !voters) return false;
    reign_.next_look = clock(); // look again once this record is committed
    raft_.propose(encode_record(next), voters ? *voters : mine.newest.voters, clock());
    return true;
}

// New settings may give jobs less time to stop. That time counts only once no job runs that was promised the
// longer time.
void elector::note_runs_on(primary_record& next) const {
    bool settled = next.settings == entry_.settings && clock() >= reign_.jobs_at &&
                   clock().ms_since(reign_.settings_since) > next.runs_on_ms;
    std::int64_t own_ms = next.settings.runs_on_ms();
    next.runs_on_ms = settled ? own_ms : std::max(next.runs_on_ms, own_ms);
}

void elector::take_wishes(primary_record& next) {
    for (const auto& [who, wish] : std::exchange(seen_.wishes, {})) {
        of_.with_core([&](core& c) {
            // If this fails, the wish is taken back the next time.
            (void)c.common->election_state.wish_of_primary(who, std::nullopt, of_.wall_ms());
        });
        if (wish.token != next.token) continue; // the wish was for another primary
        if (wish.settings) next.settings = *wish.settings;
        next.off = next.off || wish.off;
        bool fresh = !wish.runbook.empty() && !next.runbook.starts_with(wish.runbook);
        if (fresh && !next.runbook_runs) {
            next.runbook = wish.runbook;
            next.runbook_runs = true;
        }
        if (wish.to.empty() || wish.to == next.holder) continue;
        std::string why = "it was chosen at '" + who + "'";
        if (wish.to == of_.options().name) { // it leads, and nobody is the primary
            next.next = wish.to;
            next.why = why;
            next = take_office(next, {of_.options().name, of_.options().region, raft_.state().term,
                                      of_.wall_ms(), of_.wall_ms()});
        } else {
            begin_leaving(wish.to, std::move(why), wish.drain_ms);
        }
    }
}

void elector::begin_leaving(const std::string& to, std::string why, std::int64_t drain_ms) {
    report(false, "primary.hands_over", "to '" + to + "': " + why);
    reign_.handover = {to, std::move(why), clock().after_ms(drain_ms), false,
                       clock().after_ms(drain_ms + catch_up_ms)};
    jobs_.forbid(std::max(drain_ms, entry_.settings.stop_ms));
}

// Once the jobs here have ended, all voters learn who the next primary is. Then that member is asked to start
// an election.
void elector::hand_over(primary_record& next) {
    if (!reign_.handover) return;
    const std::vector<voter>& voters = raft_.state().newest.voters;
    auto heir = std::find_if(voters.begin(), voters.end(),
                             [&](const voter& v) { return v.member == reign_.handover->to; });
    if (clock() >= reign_.handover->give_up || heir == voters.end()) {
        report(true, "primary.not_handed_over",
               "'" + reign_.handover->to + "' was not elected: this replica stays the primary");
        next.next.clear();
        next.released = false;
        reign_.handover.reset();
        return;
    }
    reign_.next_look = std::min(reign_.next_look, clock().after_ms(soon_ms));
    if (!jobs_.all_ended() && clock() < reign_.handover->until) return;
    if (next.next != reign_.handover->to) {
        next.next = reign_.handover->to;
        next.why = reign_.handover->why;
        // What ran on an earlier primary may not have ended yet.
        next.released = jobs_.all_ended() && clock() >= reign_.jobs_at;
        return;
    }
    raft_.hand_over(heir->id, clock());
    if (!std::exchange(reign_.handover->asked, true))
        reign_.handover->give_up = clock().after_ms(3 * next.settings.times.silence_ms);
}

void elector::note_caught_up(primary_record& next) {
    if (!reign_.target || next.past.empty()) return;
    if (!seen_.applied.covers(*reign_.target) && clock() < reign_.caught_up_by) return;
    failover& how = next.past.front();
    how.caught_up_ms = of_.wall_ms();
    std::uint64_t here = seen_.applied.at(reign_.old_operation.replica);
    if (reign_.old_operation.replica != replica_id{} && reign_.old_operation.counter > here) {
        how.missing_first = {reign_.old_operation.replica, here + 1};
        how.missing = reign_.old_operation.counter - here;
        report(true, "primary.changes_missing",
               std::to_string(how.missing) + " operations of '" + how.from + "' from " +
                   to_string(how.missing_first) + " on are at nobody who is there");
    }
    reign_.target.reset();
}

// The replicated copy, for everybody who is no voter.
void elector::copy_record() {
    const entry_place& newest = raft_.state().newest.at;
    if (!raft_.reigns() || !raft_.committed() || reign_.copied == newest ||
        clock() < reign_.copy_again_at)
        return;
    primary_record copy = entry_;
    copy.at = newest;
    copy.voting.clear();
    for (const voter& one : raft_.state().newest.voters) copy.voting.push_back(one.member);
    auto done = of_.with_core(
        [&](core& c) { return c.common->election_state.write_primary(copy, of_.wall_ms()); });
    if (!done) {
        reign_.copy_again_at = clock().after_ms(copy_again_ms);
        if (founding_) founding_->hindered = to_string(done.error());
        report(true, "primary.not_told",
               "who the primary is cannot be written into the data: " + to_string(done.error()));
        return;
    }
    reign_.copied = newest;
    seen_.copy = std::move(copy);
    seen_.consents.clear(); // as write_primary did
    if (seen_.copy.off) raft_.leave(clock());
    if (founding_ && founding_->founded) std::exchange(founding_, std::nullopt)->whom({});
}

// ---- what runs on the primary

void elector::run_jobs() {
    if (!is_primary() || entry_.off) return jobs_.forbid(entry_.settings.stop_ms);
    if (!reign_.handover && !jobs_.allowed()) {
        if (clock() < reign_.jobs_at || entry_.released || !raft_.committed()) return;
        jobs_.allow(entry_.token);
        reign_.renewed = {};
    }
    std::int64_t every_ms = entry_.settings.times.silence_ms / 4;
    if (jobs_.running() == 0 || clock() < reign_.renewed.after_ms(every_ms)) return;
    reign_.renewed = clock();
    jobs_.renew(raft_.reigns_until().ms_since(clock()));
}

// ---- what others ask

void elector::wish(primary_request what, std::int64_t timeout_ms, answer done) {
    if (stopped_) return done(fail(errc::closed, "the replica is closed"));
    const primary_record& now = record();
    if (now.group == 0 || now.off)
        return done(fail(errc::not_found,
                         "this cluster has no primary: 'weft primary enable' has it elect one"));
    if (what.settings) {
        if (auto good = check(*what.settings); !good) return done(good);
    }
    if (!what.to.empty()) {
        if (what.to == now.holder) return done({});
        std::string voters;
        for (const std::string& name : now.wanted) voters += (voters.empty() ? "" : ", ") + name;
        if (std::find(now.wanted.begin(), now.wanted.end(), what.to) == now.wanted.end())
            return done(fail(errc::not_found, "no voter '" + what.to + "'; there are " + voters));
        const std::vector<voter>& voting = raft_.state().newest.voters;
        bool votes = std::any_of(voting.begin(), voting.end(),
                                 [&](const voter& one) { return one.member == what.to; });
        if (voting.empty()) { // this replica is no voter, and has only the copy
            votes = seen_.copy.voting.empty() || seen_.copy.at < now.at ||
                    std::find(seen_.copy.voting.begin(), seen_.copy.voting.end(), what.to) !=
                        seen_.copy.voting.end();
        }
        if (!votes) {
            return done(
                fail(errc::not_found, "'" + what.to +
                                          "' does not vote yet: voters come in pairs, once they "
                                          "are linked and caught up"));
        }
    }
    what.token = now.token;
    auto written = of_.with_core([&](core& c) {
        return c.common->election_state.wish_of_primary(of_.options().name, what, of_.wall_ms());
    });
    if (!written) return done(written);
    waiters_.push_back({std::move(what), clock().after_ms(timeout_ms), std::move(done)});
    set_timer();
}

void elector::leave(answer done) {
    std::vector<successor> others = successors();
    std::vector<voter_id> in_order = order_of(entry_, others);
    auto next = std::find_if(others.begin(), others.end(), [&](const successor& one) {
        return !in_order.empty() && one.id == in_order.front() && one.ready;
    });
    if (stopped_ || !is_primary() || next == others.end()) return done({});
    if (!reign_.handover)
        begin_leaving(next->member, "'" + of_.options().name + "' stops", entry_.settings.stop_ms);
    leave_waiters_.push_back(std::move(done));
    settle();
}

void elector::note(std::string text, bool runs, answer done) {
    if (stopped_ || !is_primary() || text.size() > limits::runbook_bytes_max) {
        return done(fail(errc::outdated,
                         "this replica is the primary no more, or the note is longer than " +
                             std::to_string(limits::runbook_bytes_max) + " bytes"));
    }
    if (note_) note_->whom({}); // the newer note takes its place
    note_ = {std::move(text), runs, std::move(done)};
    reign_.next_look = clock();
    settle();
}

void elector::answer_wishes() {
    if (note_ && (!is_primary() ||
                  (agreed_.runbook == note_->text && agreed_.runbook_runs == note_->runs))) {
        answer whom = std::move(note_->whom);
        note_.reset();
        whom(is_primary() ? result<void>{}
                          : fail(errc::outdated, "this replica is the primary no more"));
    }
    if (!is_primary() || !reign_.handover) {
        for (const answer& one : std::exchange(leave_waiters_, {})) one({});
    }
    std::vector<std::pair<answer, result<void>>> answers;
    const primary_record& now = record();
    std::erase_if(waiters_, [&](waiter& one) {
        primary_request& what = one.what;
        bool done = (what.to.empty() || what.to == now.holder) &&
                    (!what.settings || *what.settings == now.settings) && (!what.off || now.off) &&
                    (what.runbook.empty() || now.runbook.starts_with(what.runbook));
        bool late = clock() >= one.until;
        if (!done && !late && now.token == what.token) return false;
        if (done) {
            answers.emplace_back(std::move(one.whom), result<void>{});
        } else if (!late && !what.to.empty() && !now.holder.empty()) {
            what.token = now.token; // the primary died meanwhile: the next one is asked
            (void)of_.with_core([&](core& c) {
                return c.common->election_state.wish_of_primary(of_.options().name, what,
                                                                of_.wall_ms());
            });
            return false;
        } else if (now.token != what.token && !now.holder.empty()) {
            answers.emplace_back(
                std::move(one.whom),
                fail(errc::outdated,
                     "'" + now.holder + "' became the primary meanwhile: ask again"));
        } else if (late) {
            answers.emplace_back(
                std::move(one.whom),
                fail(errc::timed_out,
                     now.holder.empty()
                         ? "nobody leads the voters who could do it: 'weft primary' "
                           "says how many are there"
                         : "'" + now.holder + "' has not done it in time; it may do it yet"));
        } else {
            return false;
        }
        return true;
    });
    for (auto& [whom, outcome] : answers) whom(outcome);
}

// ---- what everybody is told

void elector::publish() {
    bool here = is_primary();
    here_until_ns_ = here ? raft_.reigns_until().ns : 0;
    bool heard = here || raft_.hears_leader(clock());
    std::vector<primary_callback> whom;
    primary_status fresh;
    bool was_here = false;
    {
        std::lock_guard hold(mutex_);
        if (!status_changed_ && here == published_.here && heard == published_.heard) return;
        const primary_record& now = record();
        fresh.enabled = now.group != 0 && !now.off;
        fresh.why = now.why;
        if (fresh.enabled) fresh.name = now.holder;
        if (voters_removed(now)) {
            fresh.name.clear();
            fresh.why = "the members that elected were removed: 'weft primary enable' begins anew";
        } else if (fresh.enabled && !heard && raft_.state().newest.voters.empty() &&
                   std::ranges::count(seen_.copy.voting, of_.options().name) > 0) {
            fresh.name.clear();
            fresh.why =
                "this voter's directory is new or a copy, and it hears no primary. If that is so "
                "for most voters, run 'weft primary enable --again'";
        } else if (fresh.name == of_.options().name && !here) {
            fresh.name.clear(); // elected, and not confirmed yet by a majority
        } else if (!fresh.name.empty() && !heard && !can_be_heard(now)) {
            fresh.why = "'" + fresh.name + "' is not heard any more, nor most of the voters";
            fresh.name.clear();
        }
        fresh.here = here;
        fresh.heard = heard;
        fresh.token = now.token;
        fresh.since_ms = now.since_ms;
        fresh.settings = now.settings;
        fresh.past = now.past;
        fresh.elections = now.elections;
        fresh.runbook = now.runbook;
        fresh.runbook_runs = now.runbook_runs;
        const std::vector<voter>& voters = raft_.state().newest.voters;
        for (const voter& one : voters) {
            bool self = one.id == raft_.state().self;
            fresh.voters.push_back({one.member, self, self || is_linked(one.member)});
        }
        std::sort(fresh.voters.begin(), fresh.voters.end(),
                  [](const voter_status& x, const voter_status& y) { return x.name < y.name; });
        if (voters.empty()) { // this replica is none
            for (const std::string& name : seen_.copy.voting)
                fresh.voters.push_back({name, false, is_linked(name)});
        }
        for (const std::string& name : now.wanted) {
            bool votes = std::any_of(fresh.voters.begin(), fresh.voters.end(),
                                     [&](const voter_status& v) { return v.name == name; });
            if (!votes) fresh.waiting.push_back(name);
        }
        status_changed_ = false;
        bool other = fresh.name != published_.name || fresh.token != published_.token ||
                     fresh.here != published_.here || fresh.enabled != published_.enabled;
        if (other) {
            for (const auto& [id, one] : subscribers_) whom.push_back(one);
        }
        was_here = published_.here;
        published_ = fresh;
    }
    // Without the mutex: an event sink may ask who the primary is.
    if (fresh.here && !was_here) {
        const failover* how = fresh.past.empty() ? nullptr : &fresh.past.front();
        report(false, "primary.elected",
               "this replica is the primary, with token " + std::to_string(fresh.token) + ": " +
                   fresh.why +
                   (how != nullptr && how->missed_ms < how->elected_ms
                        ? " for " + std::to_string(how->elected_ms - how->missed_ms) + " ms"
                        : ""));
    } else if (was_here && !fresh.here) {
        report(true, "primary.lost", "this replica is the primary no more");
    }
    for (const primary_callback& one : whom) one(fresh);
}

primary_status elector::now() const {
    std::lock_guard hold(mutex_);
    primary_status out = published_;
    if (out.here && of_.now().ns >= here_until_ns_) {
        out.here = false;
        out.name.clear();
    }
    return out;
}

std::uint64_t elector::subscribe(primary_callback whom) {
    std::lock_guard hold(mutex_);
    subscribers_[next_subscriber_] = std::move(whom);
    return next_subscriber_++;
}

void elector::unsubscribe(std::uint64_t id) {
    std::lock_guard hold(mutex_);
    subscribers_.erase(id);
}

} // namespace weft
