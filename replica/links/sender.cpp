#include "replica/links/sender.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

#include <algorithm>

namespace weft {

sender::sender(const engine_options& options, step_context& step, const member_formats& formats,
               own_ids& ids, durability& durability, history& history, const snapshots& snapshots,
               membership& membership, sessions& sessions, const forks& forks,
               heartbeats& heartbeats)
    : options_(options), step_(step), formats_(formats), ids_(ids), durability_(durability),
      history_(history), snapshots_(snapshots), membership_(membership), sessions_(sessions),
      forks_(forks), heartbeats_(heartbeats) {}

void sender::on_interest(session& s, const interest_message& incoming) {
    s.take_interest(incoming);
    s.sending.cursor = std::min(s.sending.cursor, first_lacked(s));
}

bool sender::gives(replica_id origin) const {
    return !options_.is_device() || history_.member_of(origin) == options_.name;
}

// Whether the log has all runs that this replica would give the peer. A device has no other way to give its
// changes, so it gives those before a gap that a repair has left.
bool sender::log_reaches(const session& s) const {
    if (!options_.is_device()) return s.known.covers(history_.floor());
    return std::ranges::all_of(snapshots_.kept().before_log().entries(), [&](const auto& e) {
        return s.known.at(e.replica) >= e.counter || !gives(e.replica);
    });
}

// The first run in the log that the peer wants here and was not sent. Looks from the newest run back, so the
// cost is what was written since the peer had everything. If the runs in memory do not reach back so far, it
// gives the log's first run.
log_index sender::first_lacked(const session& s) const {
    std::vector<dot> lacked; // of each origin, what comes next
    for (const auto& e : history_.applied().entries()) {
        std::uint64_t has = s.known.at(e.replica);
        if (has < e.counter && s.wants(e.replica, ids_.id()) && gives(e.replica))
            lacked.push_back({e.replica, has + 1});
    }
    std::size_t left = lacked.size();
    log_index at = history_.tail().end();
    while (left > 0 && at > history_.tail().begin()) {
        at = previous(at);
        const logged_run& run = history_.tail().at(at);
        auto next_of = std::lower_bound(lacked.begin(), lacked.end(), run.origin,
                                        [](dot d, replica_id id) { return d.replica < id; });
        bool found = next_of != lacked.end() && next_of->replica == run.origin &&
                     next_of->counter >= run.first;
        if (!found) continue;
        next_of->counter = 0;
        --left;
    }
    return left == 0 ? at : snapshots_.kept().log_first();
}

void sender::pump(session& s) {
    if (!s.open || !s.sending.wanted || s.sending.reading) return;
    if (s.stands_still() || s.fork.would_double || forks_.mends()) return;
    if (s.fork.holds && !forks_.is_withheld(s, ids_.id())) s.fork.holds = false;
    if (s.sending.passed_over && !forks_.is_withheld(s, *s.sending.passed_over)) {
        s.sending.passed_over.reset();
        s.sending.cursor = std::min(s.sending.cursor, first_lacked(s));
    }
    if (s.caught_up && s.sending.cursor == history_.tail().end()) return;
    if (!log_reaches(s)) return;
    runs_message batch;
    std::size_t batch_bytes = 0;
    std::uint64_t changes = 0;
    while (!s.state.difference.is_given && batch_bytes < sessions_.room(s) &&
           s.sending.cursor < history_.tail().end()) {
        if (s.sending.cursor < history_.tail().begin() &&
            s.known.covers(history_.tail().before())) {
            s.sending.cursor = history_.tail().begin(); // which may be the end
            continue;
        }
        bool is_here = history_.tail().holds_bytes_of(s.sending.cursor);
        if (!is_here && s.sending.cursor >= history_.tail().begin()) {
            const logged_run& run = history_.tail().at(s.sending.cursor);
            is_here = !s.lacks({run.origin, run.end - 1}, ids_.id()); // its bytes are not needed
        }
        if (!is_here) {
            bool held = options_.sync == sync_policy::commit || s.device ||
                        s.sending.cursor < durability_.spent_end();
            if (held && s.sending.cursor >= durability_.durable_end()) {
                if (s.sending.cursor < durability_.spent_end()) durability_.ask_for_sync();
                break;
            }
            std::size_t left = sessions_.room(s) - batch_bytes;
            if (left < std::min(limits::batch_bytes_target, s.state.difference.slice_bytes))
                break; // not worth a read yet
            s.sending.reading = true;
            s.sending.read_from = s.sending.cursor;
            step_.ask(read_log{s.id, s.sending.cursor, s.known, left});
            break;
        }
        const logged_run& run = history_.tail().at(s.sending.cursor);
        std::size_t before = batch.runs.size();
        if (!add_if_wanted(s, run, batch, batch_bytes)) break;
        if (batch.runs.size() > before) changes += run.changes;
        s.sending.cursor = next(s.sending.cursor);
        if (batch_bytes >= limits::batch_bytes_target) {
            send_runs(s, batch, std::exchange(changes, 0));
            batch_bytes = 0;
        }
    }
    send_runs(s, batch, changes);
    if (s.caught_up) return;
    // A member that makes a device wait asks for none of its runs.
    bool is_made_to_wait = options_.is_device() && !s.sending.interest.except.empty();
    if ((is_made_to_wait || s.their_applied.covers(s.greeting.our_start)) &&
        history_.applied().covers(s.greeting.their_start)) {
        s.caught_up = true;
        if (s.device) return;
        membership_.mark(stale::own_entry);
        step_.report(severity::info, "session.active", s.name);
    }
}

void sender::on_log_read(const log_read& read) {
    session* s = sessions_.find(read.session);
    if (s == nullptr) return;
    s->sending.reading = false;
    if (s->stands_still() || s->fork.would_double || forks_.mends()) return;
    // The cursor was rewound meanwhile: this answer would lead it past the runs it was rewound for.
    if (s->sending.cursor != s->sending.read_from) return;
    // Runs that the cursor has passed are no longer withheld: `pump` rewinds it first.
    if (s->sending.passed_over && !forks_.is_withheld(*s, *s->sending.passed_over)) return;
    runs_message batch;
    std::size_t batch_bytes = 0;
    std::uint64_t changes = 0;
    log_index at = read.first;
    for (const shared_bytes& run : read.runs) {
        auto header = read_run_header(run.view);
        WEFT_CHECK(header.has_value()); // the log checks what it reads
        std::size_t before = batch.runs.size();
        if (!add_if_wanted(*s, as_logged(at, *header, run, {}), batch, batch_bytes)) break;
        if (batch.runs.size() > before) changes += header->changes;
        at = next(at);
    }
    s->sending.cursor = at;
    s->sending.unread_bytes = read.rest.bytes;
    s->sending.unread_end = read.rest.end;
    send_runs(*s, batch, changes);
}

// Adds the run to the batch if the peer is to get it. False if the cursor has to stop before the run.
bool sender::add_if_wanted(session& s, const logged_run& run, runs_message& batch,
                           std::size_t& batch_bytes) {
    if (!s.lacks({run.origin, run.end - 1}, ids_.id()) || !gives(run.origin)) return true;
    if (forks_.is_withheld(s, run.origin)) {
        if (!s.sending.passed_over) s.sending.passed_over = run.origin;
        return true;
    }
    bool own = run.origin == ids_.id() || run.origin == ids_.predecessor();
    if (own && options_.sync == sync_policy::commit && run.index >= durability_.durable_end())
        return false;
    if (run.index >= durability_.durable_end() && run.index < durability_.spent_end()) {
        durability_.ask_for_sync();
        return false;
    }
    if (s.device && run.index >= durability_.durable_end()) return false;
    batch.runs.push_back(run.bytes);
    batch_bytes += run.bytes.view.size();
    s.known.advance(run.origin, run.end - 1);
    if (!s.device) ids_.note_sent({run.origin, run.end - 1}, s.name);
    s.flow.saved_bytes += run.saved_bytes;
    return true;
}

void sender::send_runs(session& s, runs_message& batch, std::uint64_t changes) {
    if (batch.runs.empty()) return;
    // Tells first which formats members read. A peer of 0.6.0 takes a member without a statement
    // for one of level 1, and then refuses to write most types.
    if (s.beats.sent_formats != formats_.revision() && !s.device) heartbeats_.send(s, 0);
    for (const shared_bytes& run : batch.runs) {
        sessions_.hand_to_link(s, run);
        s.flow.sent_bytes += run.view.size();
    }
    if (peer_entry* entry = sessions_.entry_of(s)) entry->traffic.changes_out += changes;
    batch.bare = (s.greeting.features & feature_bare_runs) != 0;
    sessions_.send(s, std::exchange(batch, {}));
}

void sender::trim_tail(log_index logged) {
    if (!history_.tail().holds_much() && options_.is_common()) return;
    for (const auto& [id, s] : sessions_) {
        if (s.open) logged = std::min(logged, s.sending.cursor);
    }
    history_.let_go(logged);
}

} // namespace weft
