#include "replica/links/checks.hpp"

#include "base/limits.hpp"

#include <algorithm>

// A check: two replicas compare their states at one version vector, while everybody writes.
//
//   begin        one side freezes its state and sends its version vector; the other side answers with the
//                same
//   catching up  each side applies runs of its log to its copy, as they come, up to the join of the two
//                vectors
//   comparing    each side computes the digest of its copy from the objects, and sends it
//   narrowing    if the digests differ, the sides exchange digests of ever smaller key ranges
namespace weft {
namespace {

// The checks do one slice of work in this time, so that they take at most half of the loop's time.
constexpr std::int64_t slice_ms = 2;
constexpr std::size_t slice_entries = 2'000;
constexpr std::size_t slice_bytes = 256U << 10U; // of runs
constexpr std::uint64_t busy_pause_ms = 50;      // before a busy peer is asked again
constexpr unsigned busy_doublings_max = 5;

std::string keys_in(const std::vector<range_digest>& ranges) {
    std::string out;
    for (const range_digest& r : ranges) {
        out += (out.empty() ? "keys from '" : ", and from '") + r.first + "'";
        out += r.end.empty() ? " on" : " before '" + r.end + "'";
    }
    return out.empty() ? "no single key: only the overall digests differ" : out;
}

void answer_caller(step_context& step, const comparison_callback& callback,
                   const result<comparison>& outcome) {
    step.ask(
        answer{[callback, outcome](const result<void>&) { callback(outcome); }, result<void>{}});
}

void send(const checks::view& here, const session& s, message what) {
    here.step.ask(send_message{s.id, std::move(what)});
}

void conclude(step_context& step, state_check& done, const result<comparison>& outcome) {
    for (const auto& callback : done.whose) answer_caller(step, callback, outcome);
    done.counting.reset(); // it holds the copy, too
    step.ask(release_state{std::move(done.copy.objects)});
}

// What the callers of a check get that ends early: the error, unless the two states are known to differ.
result<comparison> early_outcome(const state_check& its, const error& why) {
    if (its.differs) return comparison{false, ""};
    return fail(why);
}

// What a check was waiting for, for people.
std::string overdue(const checks::view& here, const state_check& its) {
    if (!its.point) return "the peer did not answer";
    if (!its.there()) {
        dot last;
        for (const auto& e : its.point->above(its.copy.header.vector()))
            last = {e.replica, e.counter};
        return here.replica.why_missing(last);
    }
    return its.ours ? "the peer did not send its digest" : "the digest was still being computed";
}

bool has_work(const state_check& its, log_index log_end) {
    if (!its.point || its.reading) return false;
    return its.there() ? !its.ours || its.counting : its.cursor < log_end;
}

} // namespace

// ---- who asks

void checks::want(step_context& step, session_id with, instant deadline,
                  comparison_callback callback) {
    of_session& its = by_session_[with];
    if (its.waiting.size() >= limits::waiters_max)
        return answer_caller(step, callback,
                             fail(errc::over_limit, "too many callers wait already"));
    its.waiting.push_back({deadline, std::move(callback)});
}

// ---- from begin to end

std::optional<error> checks::cannot_check(const view& here, const session& s) {
    if ((s.greeting.features & feature_checks) == 0)
        return error{errc::incompatible, "its version of weft cannot compare states"};
    if (s.forked && s.blocked) return s.blocked;
    // A detour carries no changes, so what it knows of the peer is as old as its Hello.
    const bool is_behind = !s.detour && !s.known.covers(here.floor);
    if ((s.state.below_floor && s.fork.compares == 0) || is_behind) {
        return error{errc::outdated, "one of the two has to fetch a state first: no log leads both "
                                     "to a common point"};
    }
    return std::nullopt;
}

std::size_t checks::in_progress() const {
    return static_cast<std::size_t>(
        std::count_if(by_session_.begin(), by_session_.end(),
                      [](const auto& e) { return e.second.running != nullptr; }));
}

state_check* checks::find(session_id id) const {
    auto found = by_session_.find(id);
    return found == by_session_.end() ? nullptr : found->second.running.get();
}

state_check& checks::freeze(const view& here, const session& s, std::uint64_t number) {
    auto fresh = std::make_unique<state_check>();
    fresh->number = number;
    fresh->copy = here.replica.freeze();
    // Each side reads all its keys, and one may have to unpack them.
    const auto gibibytes = static_cast<std::int64_t>(fresh->copy.objects.state_bytes() >> 30U);
    fresh->deadline = here.step.now.after_ms((1 + gibibytes) * limits::check_ms_max);
    fresh->pager = job_pager(here.replica.pages());
    fresh->cursor = fresh->copy.header.at;
    of_session& its = by_session_[s.id];
    its.running = std::move(fresh);
    return *its.running;
}

void checks::begin_check(const view& here, const session& s, of_session& its) {
    std::vector<comparison_callback> whose;
    its.turn_by = {};
    for (auto& [deadline, callback] : std::exchange(its.waiting, {})) {
        whose.push_back(std::move(callback));
        its.turn_by = std::max(its.turn_by, deadline);
    }
    its.wanted = false;
    if (auto why = cannot_check(here, s)) {
        for (const auto& callback : whose) answer_caller(here.step, callback, fail(*why));
        return;
    }
    state_check& fresh = freeze(here, s, ++newest_number_);
    fresh.began = true;
    fresh.whose = std::move(whose);
    send(here, s, check_message{fresh.number, check_begin{fresh.copy.header.vector()}});
}

// A busy peer keeps no queue: its own checks could fill it, and two members would wait for each other. So the
// callers go back into the queue here. The pauses differ, so that members do not ask in step.
void checks::wait_for_turn(const view& here, const session& s) {
    of_session& its = by_session_.at(s.id);
    for (comparison_callback& callback : std::exchange(its.running->whose, {}))
        its.waiting.push_back({its.turn_by, std::move(callback)});
    const std::uint64_t pause_ms = busy_pause_ms << std::min(its.refusals++, busy_doublings_max);
    const std::uint64_t spread = static_cast<std::uint64_t>(here.self) / (1 + its.running->number);
    its.not_before =
        here.step.now.after_ms(static_cast<std::int64_t>(pause_ms + spread % pause_ms));
}

void checks::on_check(const view& here, session& s, const check_message& incoming) {
    state_check* now = find(s.id);
    if (const auto* begin = std::get_if<check_begin>(&incoming.step)) {
        bool both_began = now != nullptr && now->began && !now->point;
        if (both_began && here.self < s.their_id) return; // the peer answers our check
        if (now != nullptr && !both_began)
            end_check(here, s, {errc::outdated, "the peer began another comparison"}, false);
        auto why = cannot_check(here, s);
        if (!why && !both_began && in_progress() >= limits::checks_max)
            why = error{errc::over_limit, "it has reached its limit of concurrent comparisons"};
        if (why) return send(here, s, check_message{incoming.number, *why});
        state_check& its = both_began ? *now : freeze(here, s, incoming.number);
        its.number = incoming.number;
        its.began = false;
        send(here, s, check_message{its.number, check_answer{its.copy.header.vector()}});
        return meet(here, s, its, begin->applied);
    }
    if (now == nullptr || now->number != incoming.number) return; // one that ended here
    if (const auto* answered = std::get_if<check_answer>(&incoming.step)) {
        if (now->began && !now->point) meet(here, s, *now, answered->applied);
    } else if (const auto* digest = std::get_if<check_digest>(&incoming.step)) {
        if (!now->point || now->theirs) return;
        if (digest->applied_hash != now->point_hash)
            return end_check(here, s,
                             {errc::bad_message, "its digest is of another version vector"}, true);
        now->theirs = *digest;
        compare(here, s, *now);
    } else if (const auto* why = std::get_if<error>(&incoming.step)) {
        if (why->code == errc::over_limit && now->began && !now->point) wait_for_turn(here, s);
        end_check(here, s, {why->code, "there: " + why->detail}, false);
    }
}

void checks::meet(const view& here, session& s, state_check& its, const version_vector& theirs) {
    s.their_applied.join(theirs);
    s.lag.probe_stale = true;
    bool lacks = !its.meet(theirs).empty();
    if (lacks && s.forked && s.blocked) end_check(here, s, *s.blocked, true);
}

// Ends a check early. With `tell`, the peer learns why.
void checks::end_check(const view& here, const session& s, const error& why, bool answer_caller) {
    const state_check* its = find(s.id);
    if (its == nullptr) return;
    if (answer_caller) send(here, s, check_message{its->number, why});
    finish_check(here, s, early_outcome(*its, why));
}

void checks::finish_check(const view& here, const session& s, const result<comparison>& outcome) {
    conclude(here.step, *std::exchange(by_session_.at(s.id).running, nullptr), outcome);
}

void checks::end_all(const view& here, const error& why) {
    for (auto& [id, its] : by_session_) end_check(here, here.sessions.at(id), why, true);
}

void checks::forget(step_context& step, session_id id, const error& why) {
    auto gone = by_session_.extract(id);
    if (gone.empty()) return;
    of_session& its = gone.mapped();
    for (const auto& [deadline, callback] : its.waiting) answer_caller(step, callback, fail(why));
    if (its.running) conclude(step, *its.running, early_outcome(*its.running, why));
}

void checks::forget_all(step_context& step, const error& why) {
    while (!by_session_.empty()) forget(step, by_session_.begin()->first, why);
}

// ---- as time goes on

void checks::tick(const view& here) {
    if (by_session_.empty()) return;
    bool slice = here.step.now >= next_slice_;
    std::size_t sharing = std::max<std::size_t>(in_progress(), 1);
    for (auto& [id, its] : by_session_) {
        session& s = here.sessions.at(id);
        if (its.running && here.step.now >= its.running->deadline)
            end_check(here, s, {errc::timed_out, overdue(here, *its.running)}, true);
        if (!its.running && (its.wanted || !its.waiting.empty()) &&
            here.step.now >= its.not_before && in_progress() < limits::checks_max)
            begin_check(here, s, its);
        std::erase_if(its.waiting, [&](const auto& waiter) {
            if (here.step.now < waiter.first) return false;
            answer_caller(here.step, waiter.second,
                          fail(errc::timed_out,
                               "it timed out in the queue while other members were compared"));
            return true;
        });
        if (!its.running || !slice || !has_work(*its.running, here.log.end())) continue;
        next_slice_ = here.step.now.after_ms(slice_ms);
        advance_check(here, s, *its.running, sharing);
    }
    std::erase_if(by_session_, [](const auto& e) {
        const of_session& its = e.second;
        return !its.running && !its.wanted && its.waiting.empty();
    });
}

instant checks::due(instant now, log_index log_end) const {
    instant out = instant::never();
    bool room = in_progress() < limits::checks_max;
    for (const auto& [id, its] : by_session_) {
        if (!its.running && room) out = std::min(out, std::max(now, its.not_before));
        if (its.running) out = std::min(out, its.running->deadline);
        if (its.running && has_work(*its.running, log_end)) out = std::min(out, next_slice_);
        for (const auto& waiter : its.waiting) out = std::min(out, waiter.first);
    }
    return out;
}

log_index checks::log_needed(log_index log_end) const {
    log_index out = log_end;
    for (const auto& [id, its] : by_session_) {
        if (its.running && !its.running->there()) out = std::min(out, its.running->cursor);
    }
    return out;
}

void checks::advance_check(const view& here, session& s, state_check& its, std::size_t sharing) {
    std::size_t done_bytes = 0;
    while (!its.there() && its.cursor < here.log.end() && done_bytes < slice_bytes / sharing) {
        if (!here.log.holds_bytes_of(its.cursor)) {
            its.reading = true;
            here.step.ask(read_log{s.id, its.cursor, {}, slice_bytes, true});
            return;
        }
        const shared_bytes& run = here.log.at(its.cursor).bytes;
        done_bytes += run.view.size();
        if (auto taken = its.take(run); !taken) return end_check(here, s, taken.error(), true);
    }
    if (!its.there()) {
        // Our state has passed the common point, but the log did not lead the copy to it: no run ends there.
        if (its.cursor == here.log.end() && here.applied.covers(*its.point))
            end_check(here, s, {errc::outdated, "the log does not lead to the common point"}, true);
        return;
    }
    if (!its.ours && !its.counting) {
        its.counting = std::make_unique<digest_count>(
            its.copy.objects, std::vector<digest_count::range>{{}}, limits::digest_ranges_max);
    }
    its.counting->step(slice_entries / sharing);
    if (its.counting->done()) on_counted(here, s, its);
}

void checks::on_log_read(const view& here, const log_read& read) {
    state_check* its = find(read.session);
    // The read may belong to an earlier check.
    if (its == nullptr || !its->reading || read.first != its->cursor) return;
    its->reading = false;
    session& s = here.sessions.at(read.session);
    for (const shared_bytes& run : read.runs) {
        if (its->there()) return;
        if (auto taken = its->take(run); !taken) return end_check(here, s, taken.error(), true);
    }
}

// ---- at the common point

void checks::on_counted(const view& here, session& s, state_check& its) {
    auto parts = its.counting->take();
    its.counting.reset();
    if (!its.ours) {
        its.parts = std::move(parts.front());
        its.ours =
            check_digest{its.point_hash, sum_of(its.parts).words, its.copy.objects.digest().words};
        send(here, s, check_message{its.number, *its.ours});
        return compare(here, s, its);
    }
    narrowed_ranges ours = narrow(its.asked, std::move(parts));
    bool found = ours.found || ours.ranges.empty();
    std::string keys = keys_in(ours.ranges);
    send(here, s, digests_message{its.point_hash, std::move(ours.ranges), found});
    if (found) found_keys(here, s, keys);
}

// Compares two digests: the one counted from the objects, and the one that the keyspace keeps. So a fault in
// keeping it shows, too.
void checks::compare(const view& here, session& s, state_check& its) {
    if (!its.ours || !its.theirs) return;
    bool same_objects = its.ours->counted == its.theirs->counted;
    bool equal = same_objects && its.ours->kept == its.theirs->kept;
    const auto& which = same_objects ? &check_digest::kept : &check_digest::counted;
    here.replica.note_comparison(s, {(*its.ours).*which}, {(*its.theirs).*which});
    if (equal) return finish_check(here, s, comparison{true, ""});
    its.differs = true;
    if (same_objects) return found_keys(here, s, keys_in({}));
    if (its.began) send(here, s, digests_message{its.point_hash, std::move(its.parts), false});
}

void checks::on_digests(const view& here, session& s, const digests_message& digests) {
    state_check* its = find(s.id);
    bool asked =
        its != nullptr && its->differs && !its->counting && digests.applied_hash == its->point_hash;
    if (!asked) return;
    if (digests.found) return found_keys(here, s, keys_in(digests.ranges));
    if (++its->narrowing_steps > limits::digest_narrow_steps_max)
        return end_check(here, s, {errc::over_limit, "the search for the keys does not end"}, true);
    its->asked = digests.ranges;
    std::vector<digest_count::range> ranges;
    for (const range_digest& r : digests.ranges) ranges.push_back({r.first, r.end});
    its->counting = std::make_unique<digest_count>(its->copy.objects, std::move(ranges),
                                                   limits::digest_ranges_max / 2);
}

void checks::found_keys(const view& here, session& s, const std::string& keys) {
    here.replica.note_keys(s, keys);
    finish_check(here, s, comparison{false, keys});
}

} // namespace weft
