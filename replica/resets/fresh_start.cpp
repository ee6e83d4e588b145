#include "replica/resets/fresh_start.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "replica/afresh/given_up.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/stamp_check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t sorted_at_once_bytes = 1U << 20U;
constexpr std::int64_t giver_silence_ms = 120'000;
// The new log begins so far behind the old one's end, which moves on while the giver's state is written.
constexpr std::uint64_t fresh_log_gap = 1'000'000;

// Whether `from` has an object of that key that `in` lacks, or has otherwise.
bool has_other_object(const key_cursor& from, const key_cursor& in, std::string_view key) {
    if (!from.is_at(key)) return false;
    for (auto at = from.place(); at != key_window::place() && at->key.name() == key; ++at) {
        const object* there = in.is_at(key) ? in.around().find({key, at->key.type()}) : nullptr;
        if (there == nullptr ? at->value.live() : !(there->unhidden() == at->value.unhidden()))
            return true;
    }
    return false;
}

// The keys under which two states differ, in order.
std::vector<std::string> keys_that_differ(const keyspace& one, const keyspace& other) {
    std::vector<std::string> out;
    for (key_cursor a(one), b(other); a || b;) {
        const std::string key((!b || (a && a->key.name() < b->key.name()) ? a : b)->key.name());
        if (has_other_object(a, b, key) || has_other_object(b, a, key)) out.push_back(key);
        if (a.is_at(key)) a.next_key();
        if (b.is_at(key)) b.next_key();
    }
    return out;
}

bool is_of_member(const core& c, replica_id origin) {
    const std::vector<replica_id>& past = c.data.ids.past();
    return c.data.history.member_of(origin) == c.name() ||
           std::ranges::find(past, origin) != past.end();
}

bool removes(const change_view& change) {
    return std::ranges::any_of(change.operations, [](const operation& op) {
        return !is_reserved(op.path.front()) && (takes_away(op.what) || op.what == action::disable);
    });
}

// What a device adds to its question: who else may have its changes, and which lost changes it keeps safe.
void describe_loss(const core& c, const session& giver, std::set<std::string> members,
                   fork_message& question) {
    for (const auto& e : c.applied().above(giver.their_applied)) {
        members.insert(c.data.history.member_of(e.replica));
        if (is_of_member(c, e.replica) &&
            c.data.history.floor().at(e.replica) <= giver.their_applied.at(e.replica))
            question.verdicts.advance(e.replica, e.counter);
    }
    question.writers = as_writers(members);
}

bool shows_fork(core& c, const state_image& given) {
    c.data.history.seal();
    (void)c.state(); // applies what is pending
    state_image mine = c.data.history.image();
    stamp_check check(mine, given);
    check.step(SIZE_MAX);
    return check.forked().has_value();
}

} // namespace

std::set<std::string> members_met_by(driver& device) {
    std::set<std::string> out;
    ties_of(device).all->engine_of("")->with_core([&](core& common) {
        for (const peer_entry& p : common.links.peers) out.insert(p.name);
        for (const auto& [name, before] : common.links.peers.recalled()) out.insert(name);
    });
    return out;
}

std::vector<std::string> as_writers(const std::set<std::string>& names) {
    std::vector<std::string> out;
    for (const std::string& name : names) {
        if (!name.empty() && !is_device_name(name) && out.size() < fork_writers_max)
            out.push_back(name);
    }
    return out;
}

fresh_start::fresh_start(driver& engine, afresh_store& store, order what, passing pass)
    : engine_(engine), store_(store), order_(std::move(what)), pass_(std::move(pass)),
      begun_(engine.now()) {
    if (voids_all_lacked()) met_ = members_met_by(engine);
}

std::optional<result<reset_summary>> fresh_start::go_on() {
    waits_ = false;
    if (phase_ != phase::over) {
        if (auto done = step(); !done) failed_ = done.error();
        if (failed_) enter(phase::over);
    }
    check_invariants();
    if (fatal_) {
        engine_.fatal(*fatal_);
        return fail(*fatal_);
    }
    if (phase_ != phase::over) return std::nullopt;
    waits_ = engine_.with_core([this](core& c) {
        if (!c.data.transfer.end_replacing()) return true;
        if (takes_nothing_ && !replaced_) c.data.snapshots.end_join();
        if (hold_) c.data.snapshots.release(*hold_);
        if (given_) c.basics.step.ask(release_state{std::move(given_->objects)});
        c.data.durability.hold_syncs(false);
        c.links.forks.set_mends(false);
        c.basics.step.again();
        return false;
    });
    if (waits_) return std::nullopt;
    if (!replaced_) store_.give_up();
    if (failed_) return fail(*failed_);
    return summary_;
}

// The log is sorted twice: before the giver's state is fetched, and with what that state proves.
void fresh_start::enter(phase next) {
    using enum phase;
    switch (next) {
        case noting: WEFT_CHECK(false); break;
        case asking: WEFT_CHECK(phase_ == noting); break;
        case sorting: WEFT_CHECK(phase_ == (given_ ? fetching : asking)); break;
        case fetching: WEFT_CHECK(phase_ == sorting && !given_); break;
        case writing: WEFT_CHECK(phase_ == sorting && given_); break;
        case committing: WEFT_CHECK(phase_ == writing); break;
        case over: break;
    }
    phase_ = next;
}

void fresh_start::check_invariants() const {
    using enum phase;
    if (replaced_) WEFT_CHECK(phase_ == over && !failed_ && !refusal_ && written_ && *written_);
    if (failed_ || fatal_ || refusal_) WEFT_CHECK(phase_ == over && failed_);
    if (order_.asked.dry_run) WEFT_CHECK(!given_ && phase_ != fetching);
    if (phase_ == over) return;
    WEFT_CHECK(phase_ == noting || hold_); // the log that is sorted stays
    WEFT_CHECK((phase_ >= sorting) == sorter_.has_value());
    WEFT_CHECK(phase_ < writing || (given_ && !lacks_proof_));
    WEFT_CHECK(phase_ >= writing || !written_);
    WEFT_CHECK(phase_ != committing || (written_ && *written_));
}

result<void> fresh_start::step() {
    if (is_cancelled_ && phase_ != phase::writing)
        return fail(errc::closed, "another reset takes its place");
    bool needs_link = phase_ <= phase::fetching && !given_;
    if (needs_link && engine_.with_core([this](core& c) {
            return c.links.sessions.find(order_.link) == nullptr;
        }))
        return fail(errc::link_lost, "the link with '" + order_.asked.from + "' ended");
    switch (phase_) {
        case phase::noting: return note();
        case phase::asking: return engine_.with_core([this](core& c) { return ask(c); });
        case phase::sorting: return sort();
        case phase::fetching: return engine_.with_core([this](core& c) { return fetch(c); });
        case phase::writing:
            waits_ = !written_;
            if (written_ && !*written_) return fail(written_->error());
            if (written_) enter(phase::committing);
            return {};
        case phase::committing: return commit();
        case phase::over: break;
    }
    return {};
}

// Reads a slice. True at the log's end.
result<bool> fresh_start::read_log(const std::function<result<void>(const shared_bytes&)>& take) {
    auto runs = engine_.log().read(next_, sorted_at_once_bytes);
    if (!runs) return fail(runs.error());
    for (const shared_bytes& run : *runs) {
        if (auto taken = take(run); !taken) return fail(taken.error());
        next_ = next(next_);
    }
    return next_ >= engine_.log().end();
}

// ---- the fork points

// The rules say which changes can be written again. They travel in the common area, which may lag behind a
// named one.
result<void> fresh_start::wait_for_rules(const core& c) {
    waits_ =
        !c.common && !order_.asked.dry_run &&
        c.links.sessions.at(order_.link).greeting.rules_revision > c.conflicts().rules().revision();
    if (!waits_ || engine_.now().ms_since(begun_) < giver_silence_ms) return {};
    return fail(errc::timed_out, "'" + order_.asked.from +
                                     "' has newer conflict rules, which have not arrived: let the "
                                     "common area catch up first");
}

result<void> fresh_start::note() {
    if (!hold_) {
        // Everything is in the log, and no other state is being joined.
        engine_.happened(woken{});
        return engine_.with_core([this](core& c) -> result<void> {
            c.links.forks.set_mends(!order_.asked.dry_run);
            if (auto waited = wait_for_rules(c); !waited || waits_) return waited;
            const auto& incoming = c.data.transfer.incoming();
            waits_ = incoming && incoming->at != transfer_phase::receiving;
            if (waits_) return {};
            if (incoming && !order_.asked.dry_run) c.data.transfer.discard();
            next_ = std::max(c.data.snapshots.kept().log_first(), engine_.log().first());
            auto held = c.data.snapshots.hold(next_, "starting afresh");
            if (!held) return fail(held.error());
            hold_ = *held;
            return {};
        });
    }
    auto at_end = read_log([this](const shared_bytes& run) -> result<void> {
        auto header = read_run_header(run.view);
        if (!header) return fail(header.error());
        search_.note(*header, hash_of(run.view));
        return {};
    });
    if (!at_end) return fail(at_end.error());
    if (!*at_end) return {};
    engine_.with_core(
        [this](core& c) { search_.end_notes(c.data.history.heads(), c.data.history.floor()); });
    enter(phase::asking);
    return {};
}

void fresh_start::hear(const fork_message& answer) {
    if (question_ != 0 && answer.number == question_) answer_ = answer;
}

result<void> fresh_start::ask(core& c) {
    if (asked_at_ && !answer_) {
        waits_ = engine_.now().ms_since(*asked_at_) < giver_silence_ms;
        if (waits_) return {};
        return fail(errc::timed_out, "'" + order_.asked.from + "' does not compare its log");
    }
    if (answer_) {
        knows_all_holders_ = answer_->knows_all_holders;
        at_writers_ = answer_->verdicts;
        if (auto taken = search_.take(*std::exchange(answer_, {})); !taken) return taken;
        if (heals() && !knows_all_holders_)
            return obey(heal_refusal{heal_obstacle::may_be_elsewhere});
    }
    is_forked_ = c.links.sessions.at(order_.link).forked;
    std::vector<origin_state> points = search_.question();
    if (points.empty()) {
        for (replica_id origin : c.links.sessions.at(order_.link).fork.origins)
            search_.is_forked(origin);
        begin_sorting(c, search_.giver_has());
        return {};
    }
    asked_at_ = engine_.now();
    session& s = c.links.sessions.at(order_.link);
    // The member then admits none of the runs that it has queued, so its answers stay true.
    if (voids_all_lacked() && question_ == 0)
        c.links.sessions.send(s, fork_message{fork_message::step::wants_state});
    question_ = ++s.fork.questions;
    fork_message question{
        .what = fork_message::step::ask, .points = std::move(points), .number = question_};
    if (voids_all_lacked()) describe_loss(c, s, met_, question);
    c.links.sessions.send(s, std::move(question));
    return {};
}

// ---- what is set aside

void fresh_start::begin_sorting(core& c, version_vector giver_has) {
    // What the giver confirmed to this process is in its history.
    const version_vector& confirmed = c.data.durability.of_members().seen_by(order_.asked.from);
    fork_points forks = search_.judge([&](replica_id origin) -> std::optional<std::uint64_t> {
        if (!is_of_member(c, origin)) return std::nullopt;
        auto from = c.data.ids.doubted_from(origin);
        return from ? std::max(*from, confirmed.at(origin) + 1) : 0;
    });
    lacks_proof_ = needs_proof() && !forks.empty() && std::ranges::all_of(forks, [](const auto& e) {
                       return e.second.proved == UINT64_MAX;
                   });
    if (lacks_proof_ && given_) {
        if (!shows_fork(c, *given_)) forks.clear();
        lacks_proof_ = false;
    }
    sorter_.emplace(std::move(forks), std::move(giver_has), c.data.history.floor(),
                    voids_all_lacked());
    next_ = std::max(c.data.snapshots.kept().log_first(), engine_.log().first());
    asked_at_.reset();
    enter(phase::sorting);
}

result<void> fresh_start::sort() {
    auto at_end = read_log([this](const shared_bytes& run) { return sorter_->take(run); });
    if (!at_end) return fail(at_end.error());
    if (!*at_end) return {};
    if (auto may = engine_.with_core([this](core& c) { return decide(c); }); !may) return may;
    if (phase_ == phase::over) return {};
    if (!given_) {
        enter(phase::fetching);
        return {};
    }
    given_->header.cluster = engine_.options().cluster;
    given_->header.at = log_index{static_cast<std::uint64_t>(engine_.log().end()) + fresh_log_gap};
    store_.write_later(*given_, [weak = weak_from_this()](result<snapshot_info> outcome) {
        if (auto self = weak.lock()) self->written_ = std::move(outcome);
    });
    enter(phase::writing);
    return {};
}

// Makes the summary, and says whether the attempt may go on.
result<void> fresh_start::decide(core& c) {
    set_aside& all = sorter_->sorted();
    summary_ = {};
    summary_.from = order_.asked.from;
    std::string left;
    for (void_branch& one : all.branches) {
        one.member = c.data.history.name_of(one.origin);
        one.own = is_of_member(c, one.origin);
        if (!one.is_lacked) summary_.void_ids.push_back({one.origin, one.member, one.first - 1});
        bool is_proved = one.proved != UINT64_MAX;
        if (!one.own ||
            (is_proved && c.data.ids.may_have_left({one.origin, one.proved}, order_.asked.from)))
            left = one.member;
    }
    for (const shared_bytes& run : all.valid) summary_.kept += read_run_header(run.view)->changes;
    summary_.lost_operations = sorter_->lost(c.data.history.floor());
    if (c.basics.options.is_device()) {
        version_vector own;
        for (const auto& e : c.data.history.floor().entries()) {
            if (is_of_member(c, e.replica)) own.advance(e.replica, e.counter);
        }
        summary_.lost_own_operations = sorter_->lost(own);
    }
    const bool has_other_state = summary_.lost_operations > summary_.lost_own_operations;
    count_void(c);
    if (heals()) {
        return obey(check_healing({all, given_ ? &given_->objects : nullptr, knows_all_holders_,
                                   is_forked_, summary_.lost_own_operations > 0, has_other_state,
                                   order_.accepted_loss_ms, engine_.wall_ms(), at_writers_}));
    }
    if (order_.asked.dry_run) {
        enter(phase::over);
        return {};
    }
    if (lacks_proof_) return {};
    if (needs_proof() && !left.empty()) {
        return fail(errc::dot_reused, "changes of '" + left +
                                          "' that conflict with its history may have reached "
                                          "other members");
    }
    if (needs_proof() && !sorter_->has_forks()) {
        enter(phase::over);
        return {};
    }
    if (needs_proof()) {
        for (const void_branch& one : all.branches) {
            if (one.proved != UINT64_MAX) c.data.ids.note_fork(c.state(), one.origin);
        }
    }
    return check_loss(order_.kind, order_.asked, summary_, engine_.area());
}

result<void> fresh_start::obey(std::optional<heal_refusal> verdict) {
    refusal_ = std::move(verdict);
    return refusal_ ? fail(errc::outdated, std::string(reason_of(refusal_->why))) : result<void>();
}

// Counts the void changes by what becomes of them, and notes which ones a device gives up.
void fresh_start::count_void(const core& c) {
    set_aside& all = sorter_->sorted();
    // What a change has seen may come back under other dots, and its removal would then miss that.
    bool may_miss = std::ranges::any_of(c.data.history.floor().above(all.had), [&](const auto& e) {
        return !is_of_member(c, e.replica) && is_device_name(c.data.history.member_of(e.replica));
    });
    for_each_void_change(all, [&](const old_change& old) {
        if (!old.branch.own && c.basics.options.is_device()) {
            for (const operation& op : old.change.operations)
                summary_.lost_operations += old.branch.is_lacked && matters(op, false) ? 1 : 0;
            return;
        }
        if (voids_all_lacked() && repeats_change_of(all.had, old.change.operations)) {
            all.dropped.insert(old.id());
            may_miss = true;
            return;
        }
        bool goes = old.branch.own && old.change.first >= old.branch.proved;
        auto why = goes && rules_of(order_.kind).own == reset_rules::own_changes::listed
                       ? why_listed(c, old, summary_.listed > 0)
                       : std::nullopt;
        if (!why && goes && voids_all_lacked() && may_miss && removes(old.change))
            why = std::string(given_up_mark) +
                  ", because what it removes may come back as another change. Once all devices "
                  "have healed, repeat it by hand and drop it";
        if (why) all.refused[old.id()] = *why;
        for (const operation& op : old.change.operations) {
            if (goes && voids_all_lacked() && given_ && !is_reserved(op.path.front()) &&
                given_->objects.shows_expirable(op.path.front()))
                all.had_keys.emplace(op.path.front());
        }
        ++(goes && !why ? summary_.written_again : summary_.listed);
    });
}

// Members cannot tell that a change was written again. So it would count twice if one of them has it.
std::optional<std::string> fresh_start::why_listed(const core& c, const old_change& old,
                                                   bool follows_listed) const {
    // Another member that this device links with may not have admitted it yet.
    bool may_be_queued = ties_of(engine_).all->engine_of("")->options().peers.size() > 1 &&
                         c.data.ids.may_have_left(old.id(), order_.asked.from);
    bool may_be_passed_on = !knows_all_holders_ && !c.data.ids.was_never_sent(old.id());
    if (old.branch.is_lacked && (may_be_queued || may_be_passed_on))
        return std::string(doubted_mark) + ": retry it only if none does, or it counts twice";
    if (order_.asked.write_again && follows_listed)
        return std::string(given_up_mark) + ", because an earlier change is listed";
    if (order_.asked.write_again) return std::nullopt;
    return std::string(given_up_mark) + ", because '" + order_.asked.from + "' lacks it";
}

// ---- the giver's state

result<void> fresh_start::fetch(core& c) {
    session& s = c.links.sessions.at(order_.link);
    const auto& incoming = c.data.transfer.incoming();
    instant now = engine_.now();
    waits_ = true;
    if (voids_all_lacked() &&
        search_.giver_has().empty()) { // an empty area has no snapshot to give
        if (c.data.snapshots.in_progress()) return {};
        c.data.snapshots.begin_join();
        takes_nothing_ = true;
        given_.emplace();
        begin_sorting(c, {});
        return {};
    }
    if (!asked_at_) {
        asked_at_ = now;
        c.links.sessions.send(s, fork_message{needs_proof() ? fork_message::step::wants_state
                                                            : fork_message::step::takes_state});
        c.data.transfer.fetch_instead(s.id, s.their_id, s.name);
        return {};
    }
    if (!incoming) return fail(errc::outdated, "the state of '" + s.name + "' could not be read");
    if (!incoming->from) return fail(errc::outdated, "'" + s.name + "' cannot send its state now");
    if (incoming->at == transfer_phase::writing) {
        given_ = incoming->joined.image;
        given_->header.newest = incoming->joined.newest;
        search_.scan(given_->objects);
        search_.compare_start_marks(*given_, c.state());
        begin_sorting(c, given_->header.vector());
    } else if (incoming->at == transfer_phase::receiving &&
               now.ms_since(incoming->moved) >= limits::transfer_stall_ms) {
        if (incoming->staged == 0 && now.ms_since(*asked_at_) >= giver_silence_ms)
            return fail(errc::timed_out, "the state of '" + s.name + "' did not arrive");
        c.data.transfer.fetch_instead(s.id, s.their_id, s.name);
    }
    return {};
}

// ---- the commit

result<void> fresh_start::commit() {
    auto at_end = read_log([this](const shared_bytes& run) { return sorter_->take(run); });
    if (!at_end) return fail(at_end.error());
    if (!*at_end) return {};
    if (engine_.with_core([](core& c) { return c.data.durability.is_stuck(); }))
        return fail(errc::disk_full, "no space to start afresh; free some");
    const bool is_syncing = engine_.with_core([](core& c) {
        c.data.durability.hold_syncs(true);
        return c.data.durability.is_syncing();
    });
    waits_ = is_syncing || !store_.may_commit() || !engine_.storage().has_written_all();
    if (waits_) return {};
    area_set& areas = *ties_of(engine_).all;
    bool has_parts = engine_.is_common() && areas.in_use();
    if (has_parts) {
        version_vector applied = engine_.with_core([](core& c) { return c.applied(); });
        if (auto ended = areas.joints().end_dependencies(applied); !ended) return ended;
    }
    auto done = engine_.with_core([&](core& c) -> result<void> {
        waits_ = has_parts && (areas.joints().has_new() || areas.joints().depends());
        return waits_ ? result<void>() : commit(c);
    });
    if (replaced_) engine_.storage().marks().drop_before(given_->header.at);
    return done;
}

result<void> fresh_start::commit(core& c) {
    c.data.history.seal();
    const log_tail& tail = c.data.history.tail();
    if (tail.end() >= given_->header.at)
        return fail(errc::timed_out, "too much was written while the state was stored");
    for (; next_ < tail.end(); next_ = next(next_)) { // runs that are not in the log yet
        if (!tail.holds_bytes_of(next_)) return {};   // or have just got there
        if (auto taken = sorter_->take(tail.at(next_).bytes); !taken) return taken;
    }
    if (auto may = decide(c); !may || phase_ == phase::over) return may;
    set_aside& all = sorter_->sorted();
    find_first_clocks(all, c.state(), true);
    for (void_branch& one : all.branches) {
        std::vector<origin_state> named = void_runs_of(given_->objects, one.origin);
        if (one.hash == run_hash{} || c.basics.options.is_device() ||
            std::ranges::find(named, one.hash, &origin_state::last) != named.end())
            continue;
        one.verdict = 1 + std::max(verdict_on(c.state(), one.origin),
                                   verdict_on(given_->objects, one.origin));
    }
    replica_identity who = next_identity(c);
    if (heals()) {
        if (auto may = obey(rehearse_healing(c, *given_, who, all, engine_.wall_ms())); !may)
            return may;
    }
    if (auto ready = store_.prepare(given_->header.at, encode(all)); !ready) return ready;
    if (auto stored = store_.commit(who); !stored) {
        fatal_ = stored.error();
        return stored;
    }
    replace(c, who);
    enter(phase::over);
    return {};
}

// What was spent on the two sides is not known, so no right is inherited.
replica_identity fresh_start::next_identity(core& c) {
    const set_aside& all = sorter_->sorted();
    replica_identity who = c.identity();
    std::vector<replica_id> before = c.data.ids.past();
    before.push_back(who.id);
    who.earlier.add(who.id, false);
    who.id = replica_id{c.basics.random.next() | 1U};
    who.predecessor = who.forked = {};
    for (replica_id id : before) {
        const void_branch* branch = all.branch_of(id);
        bool has_valid = branch == nullptr ? c.applied().at(id) > 0 : branch->first > 1;
        if (has_valid || all.had.at(id) > 0) who.predecessor = id;
    }
    who.base = who.log_first = given_->header.at;
    who.snapshots = {given_->header.at};
    who.unsent = {{who.id, 1}};
    who.newest.clear();
    return who;
}

void fresh_start::replace(core& c, const replica_identity& who) {
    // Nothing is replaced before the new state is on the disk.
    WEFT_CHECK(phase_ == phase::committing && !replaced_ && written_ && *written_);
    replaced_ = true;
    c.basics.readers.keep_closed(true); // nobody sees the state without its own writes
    c.links.session_teardown.drop_all({errc::closed, "this replica starts afresh"});
    c.links.peers.recall({});
    for (peer_entry& p : c.links.peers) {
        p.has = p.durable = {};
        p.blocked.reset();
        p.digest = {};
    }
    keyspace before = c.data.history.start_afresh(state_image(*given_), who);
    c.links.holders.of_full().take_back();
    c.data.snapshots.start_afresh(**written_);
    c.data.changes.note_log(false);
    if (c.basics.subscribers.of_changes())
        c.basics.subscribers.add_state(order_.asked.from, keys_that_differ(before, c.state()));
    c.basics.step.ask(release_state{std::move(before)});
    pass_(c, static_cast<std::uint64_t>(given_->header.at), std::move(sorter_->sorted()), summary_);
    c.data.ids.report_unclaimed(c.state(), "this replica started afresh");
    c.basics.readers.keep_closed(false);
}

} // namespace weft
