#include "replica/primary/elector.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t retry_ms = 500; // after the vote file could not be written
// How often a leader probes its disk while nothing needs the disk. Each probe is a write.
constexpr std::int64_t idle_disk_ms = 60'000;

} // namespace

elector::elector(driver& of, std::unique_ptr<vote_store> votes, hard_state on_disk)
    : of_(of), votes_(std::move(votes)), raft_(of.environment().random.draw()) {
    raft_.start(std::move(on_disk), of.now());
}

elector::~elector() = default;

instant elector::clock() const { return of_.now(); }

void elector::start() {
    started_ = clock();
    timer_ = of_.run().make_timer([weak = weak_from_this()] {
        if (auto self = weak.lock(); self && !self->stopped_) self->settle();
    });
    look();
}

void elector::stop(bool cleanly) {
    if (std::exchange(stopped_, true)) return;
    timer_.reset();
    if (cleanly) {
        raft_.resign(clock());
        for (raft_message& said : raft_.take_output().send) send(std::move(said));
        jobs_.forbid(entry_.settings.stop_ms);
    }
    auto closed = [] { return fail(errc::closed, "the replica is closed"); };
    for (waiter& one : std::exchange(waiters_, {})) one.whom(closed());
    for (const answer& one : std::exchange(leave_waiters_, {})) one(closed());
    if (founding_) std::exchange(founding_, std::nullopt)->whom(closed());
    if (note_) std::exchange(note_, std::nullopt)->whom(closed());
}

void elector::report(bool warning, std::string what, std::string text) {
    of_.environment().events.on(
        {warning ? severity::warning : severity::info, std::move(what), std::move(text)});
}

// ---- links and messages

const linked_member* elector::link_with(const std::string& member) const {
    auto found = std::ranges::find(seen_.links, member, &linked_member::name);
    return found == seen_.links.end() ? nullptr : &*found;
}

bool elector::is_wanted_as_voter() const {
    return std::ranges::count(seen_.copy.wanted, of_.options().name) > 0;
}

void elector::look() {
    if (stopped_ || !timer_) return; // or it has not started
    of_.on_loop([this] {
        core& c = of_.unlocked_core();
        seen_.links = c.common->election_state.linked(clock());
        seen_.copy = c.common->election_state.primary();
        seen_.wishes = read_wishes(c.state());
        seen_.consents = read_consents(c.state());
        seen_.electorate = c.common->election_state.electorate();
        seen_.last_operation = c.data.history.last_operation();
        seen_.applied = c.applied();
        seen_.removed = c.links.membership.is_removed();
        seen_.all_linked = c.links.membership.listed().shape.kind == plan_kind::mesh;
        seen_.members.clear();
        for (const listed_member& one : c.links.membership.listed().members) {
            if (!one.observer)
                seen_.members[one.what.name] = {one.what.name, one.what.region, one.priority,
                                                one.what.votes};
        }
    });
    std::erase_if(announced_, [this](const auto& e) { return !is_linked(e.first); });
    const hard_state& mine = raft_.state();
    bool disabled =
        seen_.copy.off && seen_.copy.group == mine.group && seen_.copy.at >= mine.newest.at;
    bool over = seen_.copy.group > mine.group || disabled;
    if (mine.group != 0 && (over || seen_.removed)) raft_.leave(clock());
    std::set<voter_id> linked;
    for (const linked_member& one : seen_.links) {
        for (const voter& v : mine.newest.voters) {
            if (v.member == one.name) linked.insert(v.id);
        }
        for (const auto& [id, name] : names_) {
            if (name == one.name) linked.insert(id);
        }
    }
    raft_.linked_with(std::move(linked), clock());
    status_changed_ = true;
    announce();
    reign_.next_look = std::min(reign_.next_look, clock());
    settle();
}

// Once this replica is wanted as a voter, tells each linked member the id of its voter, once for each link.
void elector::announce() {
    if (seen_.copy.group == 0 || seen_.copy.off || !is_wanted_as_voter()) {
        announced_to_.clear();
        return;
    }
    std::set<session_id> there;
    for (const linked_member& one : seen_.links) {
        there.insert(one.session);
        if (!one.elects || !announced_to_.insert(one.session).second) continue;
        raft_message hello;
        hello.what = raft_step::announce;
        hello.group = seen_.copy.group;
        hello.from = raft_.state().self;
        of_.send(one.session, hello);
    }
    std::erase_if(announced_to_, [&](session_id id) { return !there.contains(id); });
}

void elector::take(session_id from, const raft_message& said) {
    if (stopped_ || !timer_) return;
    auto sender = std::find_if(seen_.links.begin(), seen_.links.end(),
                               [&](const linked_member& one) { return one.session == from; });
    if (sender == seen_.links.end()) return; // its Hello was refused, or its link is over
    names_[said.from] = sender->name;
    if (said.what == raft_step::announce) {
        announced_[sender->name] = said.from;
        reign_.next_look = clock();
    }
    if (!consented_to_new_group() || said.group != raft_.state().group) raft_.take(said, clock());
    settle();
}

void elector::send(raft_message what) {
    auto name = names_.find(what.to);
    const std::vector<voter>& voters = raft_.state().newest.voters;
    auto voter_there =
        std::find_if(voters.begin(), voters.end(), [&](const voter& v) { return v.id == what.to; });
    if (name == names_.end() && voter_there == voters.end()) return;
    const std::string& member = name == names_.end() ? voter_there->member : name->second;
    const linked_member* link = link_with(member);
    if (link == nullptr) return;
    what.operation = seen_.last_operation;
    what.load = reign_.load;
    of_.send(link->session, std::move(what));
}

// ---- the vote file

void elector::store(std::uint64_t version, hard_state what) {
    vote_file_.storing_since = clock();
    votes_->store_later(what, [weak = weak_from_this(), version, what](const result<void>& done) {
        if (auto self = weak.lock(); self && !self->stopped_) self->on_stored(version, what, done);
    });
}

void elector::on_stored(std::uint64_t version, const hard_state& what, const result<void>& done) {
    if (!done) {
        if (!vote_file_.unstored)
            report(true, "votes.not_written",
                   "this replica cannot vote for a primary, nor be it: " + to_string(done.error()));
        vote_file_.unstored = {version, what};
        vote_file_.retry_at = clock().after_ms(retry_ms);
        return set_timer();
    }
    vote_file_.stored_at = clock();
    constexpr std::int64_t kept_percent = 95;
    vote_file_.longest_store_ms = std::max(vote_file_.stored_at.ms_since(*vote_file_.storing_since),
                                           vote_file_.longest_store_ms * kept_percent / 100);
    vote_file_.storing_since.reset();
    vote_file_.unstored.reset();
    vote_file_.retry_at = instant::never();
    raft_.stored(version, clock());
    settle();
}

// A leader whose disk hangs gives up its role, though its network may work.
void elector::watch_disk() {
    const raft_times& times = entry_.settings.times;
    if (!raft_.leads() || raft_.followers().empty()) return;
    std::int64_t patience_ms =
        std::clamp(3 * vote_file_.longest_store_ms, times.silence_ms, 3 * times.silence_ms);
    if (vote_file_.storing_since && clock().ms_since(*vote_file_.storing_since) >= patience_ms) {
        report(true, "primary.disk_hangs",
               "the disk has not answered for " +
                   std::to_string(clock().ms_since(*vote_file_.storing_since)) +
                   " ms: another member is to be the primary");
        return raft_.resign(clock());
    }
    std::int64_t every_ms = needs_disk() ? times.silence_ms / 2 : idle_disk_ms;
    if (vote_file_.storing_since || clock().ms_since(vote_file_.stored_at) < every_ms) return;
    vote_file_.asked_at = of_.log().end();
    raft_.probe();
}

// Whether a hanging disk would do harm now: a job or a handover is under way, or changes wait to be durable.
// Under sync policy `none` changes wait for long, so the disk is probed only once after each change.
bool elector::needs_disk() const {
    if (jobs_.running() > 0 || reign_.handover) return true;
    const run_log& log = of_.log();
    bool waits = log.durable_end() < log.end();
    return waits && (of_.options().sync != sync_policy::none || log.end() != vote_file_.asked_at);
}

void elector::flush() {
    raft::output out = raft_.take_output();
    if (!out.send.empty()) {
        of_.on_loop(
            [this] { seen_.last_operation = of_.unlocked_core().data.history.last_operation(); });
    }
    for (raft_message& said : out.send) send(std::move(said));
    if (out.store) store(out.store->first, std::move(out.store->second));
}

// ---- steps

void elector::settle() {
    if (settling_ || stopped_) return;
    settling_ = true;
    if (vote_file_.unstored && clock() >= vote_file_.retry_at) {
        vote_file_.retry_at = instant::never();
        store(vote_file_.unstored->first, vote_file_.unstored->second);
    }
    read_entry();
    tend_founding();
    if (!is_passive()) raft_.tick(clock());
    watch_disk();
    do {
        flush();
        read_entry();
    } while (decide());
    if (!raft_.leads()) end_term();
    copy_record();
    run_jobs();
    publish();
    answer_wishes();
    settling_ = false;
    set_timer();
}

// Whether this replica must not ask for votes: it is no voter, is no longer wanted as one, or has consented
// to a new group.
bool elector::is_passive() const {
    const hard_state& mine = raft_.state();
    if (mine.group == 0 || consented_to_new_group()) return true;
    return seen_.copy.at > mine.newest.at && seen_.copy.group == mine.group &&
           !is_wanted_as_voter();
}

void elector::set_timer() {
    if (stopped_) return;
    instant next =
        std::min(vote_file_.retry_at, is_passive() ? instant::never() : raft_.deadline());
    if (raft_.leads()) {
        if (raft_.may_propose() && !entry_.off) next = std::min(next, reign_.next_look);
        if (!raft_.followers().empty())
            next = std::min(next, clock().after_ms(entry_.settings.times.silence_ms / 4));
        if (reign_.jobs_at > clock()) next = std::min(next, reign_.jobs_at);
    }
    if (reign_.handover)
        next = std::min(next, clock() < reign_.handover->until ? reign_.handover->until
                                                               : reign_.handover->give_up);
    for (const waiter& one : waiters_) next = std::min(next, one.until);
    next = std::min(next, founding_due());
    if (next == instant::never()) {
        timer_->cancel();
    } else {
        timer_->set(std::max(next, instant{clock().ns + 1}));
    }
}

} // namespace weft
