#include "replica/links/forks.hpp"

#include "base/shell_word.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

// No member wrote the two histories, so an operator has to know who did.
error with_device_named(error why, const std::string& writer) {
    if (!is_device_name(writer)) return why;
    std::string name = writer.substr(device_name_prefix.size());
    why.detail += ". The device '" + name +
                  "' wrote both. Unless its directory was put back or copied, it "
                  "lies: first run 'weft device revoke " +
                  word_for_shell(name) + "'";
    return why;
}

} // namespace

forks::forks(const engine_options& options, step_context& step, own_ids& ids,
             const durability& durability, history& history, sessions& sessions,
             interests& interests, session_teardown& session_teardown)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      sessions_(sessions), interests_(interests), teardown_(session_teardown) {}

void forks::take_new_id(const std::string& why, bool forked) {
    history_.take_new_id(why, forked);
    teardown_.drop_all({errc::closed, "this replica takes a new id"});
}

void forks::lost_tail(const session& s, std::uint64_t theirs) {
    take_new_id("'" + s.name + "' knows operation " + std::to_string(theirs) +
                    " of it, here are only " + std::to_string(history_.own().next_counter() - 1) +
                    ": the end of the log was lost and comes back from there",
                false);
}

// If `which` is an earlier id of this replica, the peer gets nothing of the later ids until we have what the
// peer has of `which` now. Our directory may be a copy, and the original may go on writing under that id.
// Those later writes hold nothing up.
void forks::note_more(session& s, replica_id which, std::uint64_t theirs) {
    if (theirs <= history_.applied().at(which) || s.fork.lacked_past.at(which) > 0) return;
    if (which != ids_.id() && ids_.rights().spends(which))
        ids_.lose_rights(history_.objects(),
                         "'" + s.name + "' has more of replica id " + to_string(which));
    if (std::find(ids_.past().begin(), ids_.past().end(), which) == ids_.past().end()) return;
    s.fork.lacked_past.advance(which, theirs);
    s.fork.holds = true;
    s.state.serving.reset(); // it asks again
    // If the peer's log no longer reaches back, no run would show a fork, and its state would cover it up.
    dot newest{which, history_.applied().at(which)};
    auto doubted = ids_.doubted_from(which);
    if (s.detour || !doubted || newest.counter < *doubted || is_confirmed(newest)) return;
    s.fork.doubted = true;
    ask_again(s);
    step_.ask(mend{s.id});
}

bool forks::is_confirmed(dot operation) const {
    std::size_t here = durability_.durable().covers(operation) ? 1 : 0;
    return durability_.of_members().members_with(operation) > here;
}

void forks::end_doubt(session& s) {
    for (const auto& e : s.fork.lacked_past.entries()) ids_.end_doubt(e.replica);
    s.fork.doubted = false;
    ask_again(s);
}

// The session stands still, or no longer does.
void forks::ask_again(session& s) {
    s.state.below_floor = interests_.below_floor(s);
    sessions_.note_durable(s);
    if (s.interest.asked_once || !s.stands_still()) interests_.refresh();
    step_.again();
}

// ---- two histories

bool forks::found_at(session& s, replica_id which) {
    return found(
        s, which,
        {errc::dot_reused, "replica id " + to_string(which) + " has another history at '" + s.name +
                               "': two histories under one id. No changes pass between the two. " +
                               std::string(fork_remedy)});
}

bool forks::found(session& s, replica_id which, const error& why) {
    if (!s.fork.origins.insert(which).second) return true;
    if (!s.forked)
        sessions_.block(
            s, options_.is_device() ? why : with_device_named(why, history_.member_of(which)));
    s.forked = true;
    s.fork.judged = false;
    history_.drop_orphans([&](session_id from) { return from == s.id; }, instant::never());
    ask_again(s);
    fork_message evidence = evidence_for(s);
    bool has_verdict = evidence.verdicts.at(which) > 1;
    told_verdicts_[s.id] = evidence.verdicts;
    sessions_.send(s, std::move(evidence));
    step_.ask(mend{s.id});
    // Some link on the way of a detour has the same fork, and its two ends mend it.
    return has_verdict || s.detour || stop_spreading(which, why);
}

fork_message forks::evidence_for(const session& s) const {
    fork_message out{fork_message::step::found};
    for (replica_id each : s.fork.origins)
        out.verdicts.set(each, 1 + verdict_on(history_.state(), each));
    return out;
}

void forks::tell_newer_verdicts() {
    std::erase_if(told_verdicts_,
                  [this](const auto& e) { return sessions_.find(e.first) == nullptr; });
    for (auto& [id, told] : told_verdicts_) {
        session& s = *sessions_.find(id);
        fork_message evidence = evidence_for(s);
        if (told.covers(evidence.verdicts)) continue;
        told = evidence.verdicts;
        sessions_.send(s, std::move(evidence));
    }
}

// If the id is one of this replica, its forked changes stay here from now on.
bool forks::stop_spreading(replica_id which, const error& why) {
    auto doubted = ids_.doubted_from(which);
    if (!doubted || history_.seen().at(which) < *doubted) return true;
    if (which != ids_.id()) {
        ids_.note_fork(history_.objects(), which);
        return true;
    }
    take_new_id(why.detail, true);
    return false;
}

bool forks::loses_to(const session& s) const {
    bool newer_there = false;
    for (const auto& e : s.fork.their_verdicts.entries()) {
        std::uint64_t here = 1 + verdict_on(history_.objects(), e.replica);
        if (here > e.counter) return false;
        newer_there = newer_there || e.counter > here;
    }
    return newer_there;
}

void forks::on_message(session& s, const fork_message& evidence) {
    using step = fork_message::step;
    switch (evidence.what) {
        case step::found:
            s.fork.their_verdicts.join(evidence.verdicts);
            s.fork.judged = false;
            step_.ask(mend{s.id});
            for (const auto& e : evidence.verdicts.entries()) {
                if (!found_at(s, e.replica)) return;
            }
            return;
        case step::ask:
            roll_.on_question(s, evidence);
            return step_.ask(
                compare_log{s.id, evidence.points, compare_log::kind::question, evidence.number});
        case step::void_runs:
            ++s.fork.compares;
            ask_again(s);
            return step_.ask(compare_log{s.id, evidence.points, compare_log::kind::verdicts});
        case step::answer:
            if (roll_relay::take_answer(s, evidence)) return;
            return step_.ask(mend{s.id, evidence});
        case step::cannot_heal: return;
        case step::wants_state:
        case step::takes_state:
            history_.seal();
            s.fork.gives_state =
                evidence.what == step::takes_state || ids_.forked() == replica_id{};
            s.greeting.our_end = history_.tail().end();
            return;
    }
}

void forks::on_compared(const compare_log& asked, std::vector<finding> findings,
                        version_vector stamps) {
    session* s = sessions_.find(asked.session);
    if (s == nullptr) return;
    if (asked.of == compare_log::kind::question) {
        fork_message answer{fork_message::step::answer, {},
                            history_.heads(),           std::move(findings),
                            std::move(stamps),          asked.number};
        const auto there =
            asked.points.empty() && !options_.is_common() ? archived() : version_vector();
        answer.archive_unknown = !there;
        for (const auto& e : there.value_or(version_vector()).above(history_.applied()))
            answer.archived.advance(e.replica, e.counter);
        roll_.answer_for_others(*s, answer);
        return sessions_.send(*s, std::move(answer));
    }
    finding shows_fork = asked.of == compare_log::kind::hello ? finding::differs : finding::same;
    for (std::size_t i = 0; i < findings.size(); ++i) {
        if (findings[i] == shows_fork && !found_at(*s, asked.points[i].origin)) return;
    }
    --s->fork.compares;
    ask_again(*s);
}

// A member that has linked since the listing may have lost its disk, and archived more before that.
std::optional<version_vector> forks::archived() {
    constexpr std::int64_t listing_holds_ms = 30'000;
    constexpr std::int64_t failure_holds_ms = 5'000;
    if (options_.archive.url.empty()) return version_vector();
    auto is_newer = [this](const auto& e) { return e.second.opened > *listing_.made; };
    if (listing_.made && std::ranges::none_of(sessions_, is_newer) &&
        std::ranges::none_of(sessions_.detours(), is_newer) &&
        step_.now.ms_since(*listing_.made) <
            (listing_.newest ? listing_holds_ms : failure_holds_ms))
        return listing_.newest;
    if (!std::exchange(listing_.is_wanted, true)) step_.again();
    return std::nullopt;
}

// ---- what a Hello says

forks::compared_heads forks::compare_heads(std::span<const origin_state> heads,
                                           bool of_device) const {
    compared_heads out{find_in_tail(heads), {}, {}};
    for (std::size_t i = 0; i < heads.size(); ++i) {
        const origin_state& theirs = heads[i];
        if (out.findings[i] == finding::same) continue;
        std::ranges::copy(void_runs_of(history_.state(), theirs.origin),
                          std::back_inserter(out.void_runs));
        if (out.findings[i] != finding::dropped) continue;
        if (theirs.counter >= history_.floor().at(theirs.origin)) {
            out.on_disk.push_back(theirs);
        } else if (!of_device && ids_.was_never_sent({theirs.origin, theirs.counter}) &&
                   !ids_.may_be_archived({theirs.origin, theirs.counter})) {
            // What goes to devices does not count as sent.
            out.findings[i] = finding::differs;
        }
    }
    out.void_runs.resize(std::min(out.void_runs.size(), limits::vector_entries_max));
    return out;
}

// A restore can lose all record of a member, so nobody asks it before a device writes its changes again.
void forks::report_doubles(const session& s, const hello_message& hello) {
    if (options_.is_device() || !has_fork_notes(history_.objects())) return;
    version_vector theirs;
    for (const origin_state& one : hello.applied) theirs.advance(one.origin, one.counter);
    for (const new_span& one : doubled_spans(history_.objects(), history_.applied(), theirs)) {
        step_.report(severity::error, "device.counted_twice",
                     "'" + s.name + "' brings changes that '" +
                         history_.name_of(one.first.replica) +
                         "' has written again after a restore, so they count twice. The copies are "
                         "among the operations " +
                         to_string(one.first) + " to " + std::to_string(one.last) +
                         ". 'weft revert --area " + word_for_shell(options_.area) + " --change " +
                         to_string(one.first) + "' undoes the first one");
    }
}

bool forks::check_hello(session& s, const hello_message& hello) {
    if (yields_rights(s)) return false;
    report_doubles(s, hello);
    auto [findings, on_disk, void_runs] = compare_heads(hello.applied);
    for (std::size_t i = 0; i < findings.size(); ++i) {
        const origin_state& theirs = hello.applied[i];
        if (theirs.origin == ids_.id() && theirs.counter >= history_.own().next_counter()) {
            lost_tail(s, theirs.counter);
            return false;
        }
        // A power cut can take an area's note that these have left.
        if (findings[i] == finding::same) ids_.note_sent({theirs.origin, theirs.counter}, s.name);
    }
    if (!void_runs.empty() && !options_.is_device())
        sessions_.send(
            s, fork_message{.what = fork_message::step::void_runs, .points = std::move(void_runs)});
    if (!on_disk.empty()) {
        ++s.fork.compares;
        step_.ask(compare_log{s.id, std::move(on_disk)});
    }
    s.state.below_floor = interests_.below_floor(s);
    for (std::size_t i = 0; i < findings.size(); ++i) {
        const origin_state& theirs = hello.applied[i];
        note_more(s, theirs.origin, theirs.counter);
        bool same = findings[i] != finding::differs; // as far as is known
        if (same) continue;
        if (!found_at(s, theirs.origin)) return false;
    }
    return true;
}

// As history::find, in one pass over the runs in memory, newest first. `points` are sorted by origin.
std::vector<finding> forks::find_in_tail(std::span<const origin_state> points) const {
    std::vector<finding> out;
    std::set<replica_id> left;
    for (const origin_state& point : points) {
        out.push_back(history_.find(point, 0));
        if (out.back() == finding::dropped) left.insert(point.origin);
    }
    for (log_index at = history_.tail().end(); !left.empty() && at > history_.tail().begin();) {
        at = previous(at);
        const logged_run& run = history_.tail().at(at);
        if (!left.contains(run.origin)) continue;
        auto point = std::ranges::lower_bound(points, run.origin, {}, &origin_state::origin);
        if (run.first > point->counter) continue;
        left.erase(run.origin);
        if (run.end <= point->counter) continue; // a state brought it
        bool same = run.end - 1 == point->counter && run.hash == point->last;
        out[static_cast<std::size_t>(point - points.begin())] =
            same ? finding::same : finding::differs;
    }
    return out;
}

// The peer may spend the same rights as this replica: somebody took this replica for gone, and claimed them
// there. Then this replica stops spending them. True if it took a new id for that; then all sessions are
// closed.
bool forks::yields_rights(const session& s) {
    auto claimed = std::find_if(s.greeting.rights.begin(), s.greeting.rights.end(),
                                [this](replica_id id) { return ids_.rights().spends(id); });
    if (claimed == s.greeting.rights.end()) return false;
    std::string why =
        "'" + s.name + "' spends the rights of replica id " + to_string(*claimed) + ", too";
    if (std::find(s.greeting.rights.begin(), s.greeting.rights.end(), ids_.id()) ==
        s.greeting.rights.end()) {
        ids_.lose_rights(history_.objects(), why);
        return false;
    }
    take_new_id(why, false);
    return true;
}

// ---- what other messages say

bool forks::check_message(session& s, const received& got) {
    if (std::uint64_t theirs = stated_in(got, ids_.id()); theirs >= history_.own().next_counter()) {
        lost_tail(s, theirs);
        return false;
    }
    for (replica_id past : ids_.past()) note_more(s, past, stated_in(got, past));
    return true;
}

// The highest op counter of that origin that the sender of a message shows to have. Runs are looked into only
// for this replica's own id.
std::uint64_t forks::stated_in(const received& got, replica_id which) const {
    std::uint64_t out = 0;
    if (const auto* interest = std::get_if<interest_message>(&got.what)) {
        out = interest->applied.at(which);
    } else if (const auto* beat = std::get_if<heartbeat_message>(&got.what)) {
        out = beat->applied.at(which);
    } else if (const auto* ack = std::get_if<ack_message>(&got.what)) {
        for (const auto& e : ack->applied)
            out = e.replica == which ? std::max(out, e.counter) : out;
    } else if (const auto* check = std::get_if<weft::check_message>(&got.what)) {
        if (const auto* begin = std::get_if<check_begin>(&check->step))
            out = begin->applied.at(which);
        if (const auto* answered = std::get_if<check_answer>(&check->step))
            out = answered->applied.at(which);
    } else if (const auto* runs = std::get_if<runs_message>(&got.what);
               runs && which == ids_.id()) {
        for (const shared_bytes& run : runs->runs) {
            auto header = read_run_header(run.view);
            if (header && header->origin == ids_.id()) out = std::max(out, header->end - 1);
        }
    }
    return out;
}

} // namespace weft
