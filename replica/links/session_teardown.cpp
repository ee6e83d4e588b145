#include "replica/links/session_teardown.hpp"

#include "base/limits.hpp"
#include "replica/links/idle_cuts.hpp"

namespace weft {
namespace {

// If a link lasted this long, its peer's earlier link losses are forgotten.
constexpr std::int64_t forgiven_ms = 600'000;

} // namespace

session_teardown::session_teardown(step_context& step, clocks& clocks, const history& history,
                                   membership& membership, peers& peers, sessions& sessions,
                                   detours& detours, interests& interests, addresses& addresses,
                                   digests& digests)
    : step_(step), clocks_(clocks), history_(history), membership_(membership), peers_(peers),
      sessions_(sessions), detours_(detours), interests_(interests), addresses_(addresses),
      digests_(digests) {}

void session_teardown::drop(session_id id, const error& why, bool notifies_peer) {
    session* s = sessions_.find(id);
    if (s == nullptr) return;
    if (notifies_peer) sessions_.send(*s, notice_message{why.code, why.detail, true});
    step_.ask(close_link{id});
    forget(id, why);
}

void session_teardown::drop_those(const std::function<bool(const session&)>& chosen,
                                  const error& why, bool notifies_peer) {
    std::vector<session_id> all;
    for (const auto* table : {&sessions_.all(), &sessions_.detours()}) {
        for (const auto& [id, s] : *table) {
            if (chosen(s)) all.push_back(id);
        }
    }
    for (session_id id : all) drop(id, why, notifies_peer);
}

void session_teardown::drop_all(const error& why) {
    drop_those([](const session&) { return true; }, why, false);
}

void session_teardown::keep_vectors_in_budget() {
    while (const session* large = sessions_.over_budget()) {
        error why{errc::over_limit,
                  large->shown_name() + ": its version vectors take " +
                      std::to_string(large->flow.counted_bytes) +
                      " bytes, and those of all sessions are over the budget for buffers"};
        step_.report_rate_limited(severity::warning, "session.refused", large->url, why.detail);
        drop(large->id, why, true);
    }
}

void session_teardown::note_failed_program(peer_entry& entry, const error& why) {
    if (why.code == errc::closed) return; // this side has ended the link
    ++entry.dialing.ended_programs;
    if (why.code == errc::unauthenticated) peers_.note_refused_login(entry);
}

void session_teardown::forget(session_id id, const error& why) {
    std::optional<session> removed = sessions_.remove(id);
    if (!removed) return;
    const session& gone = *removed;
    interests_.forget(id);
    digests_.forget(id, {errc::link_lost, "the link ended: " + why.detail});
    if (gone.detour) {
        if (gone.open && gone.carries_votes()) membership_.note_news();
        return detours_.on_ended(gone, why);
    }
    peer_entry* entry = sessions_.entry_of(gone);
    if (entry != nullptr) {
        if (gone.dialed && !gone.open) entry->dialing.connecting = false;
        if (gone.tries) return addresses_.on_tried(*entry, why);
        bool was_the_session = entry->session == id;
        if (was_the_session) {
            entry->session.reset();
            entry->heard = gone.last_heard;
            if (gone.beats.is_prompt) // its silence was agreed, and is no lag
                entry->heard = gone.expects_answer() ? gone.beats.expects_from : step_.now;
            if (step_.now.ms_since(gone.opened) >= limits::silence_ms_max)
                entry->dialing.refusals = 0;
            bool stood = step_.now.ms_since(gone.opened) >= forgiven_ms;
            if (stood || why.code != errc::locked) entry->dialing.replacements = 0;
            if (why.code == errc::locked) ++entry->dialing.replacements;
            entry->plan.losses = stood ? 1 : entry->plan.losses + 1;
            bool joined = !entry->configured && !entry->counted_as.empty();
            if (joined) membership_.mark(stale::count);
            if (entry->listed || joined || membership_.follows_list())
                membership_.mark(stale::links);
        }
        if (was_the_session && gone.lag.probing) entry->lag.lacks_since = gone.lag.probe_at;
        if (gone.blocked) entry->blocked = gone.blocked;
        bool has_it = gone.state.serving && gone.state.serve_next == gone.state.serving->size &&
                      gone.known.covers(history_.floor());
        if (gone.state.serving && !has_it) {
            entry->fetching = gone.state.serving;
            entry->fetching_until = step_.now.after_ms(limits::transfer_return_ms_max);
        }
        const bool goes_on = !entry->session && gone.dialed && !gone.open &&
                             why.code != errc::closed &&
                             peers_.dials_other_address(*entry, gone.url, why);
        if (!entry->session && !goes_on) {
            entry->dialing.passed_over.clear();
            peers_.note_away(*entry, true);
            if (!entry->paused) entry->last_error = why;
            if (gone.runs_program() && !gone.open && !entry->paused)
                note_failed_program(*entry, why);
            if (was_the_session) note_idle_cut(*entry, gone, why, step_);
            // A session that ended soon after it began may do so again: wait longer each time.
            peers_.schedule_dial(*entry, !gone.open || step_.now.ms_since(gone.opened) <
                                                           limits::silence_ms_max);
        }
    }
    if (!gone.open && gone.runs_program()) // for other schemes the dial would have failed
        step_.report_rate_limited(severity::warning, "peer.unreachable", gone.url,
                                  "the program ended, or did not answer as 'weft stdio' does: " +
                                      why.detail);
    if (gone.open) {
        membership_.note_news();
        clocks_.forget(gone.name);
        step_.report(severity::info, "session.closed",
                     gone.name + " (" + gone.url + "): " + why.detail);
        interests_.refresh();
        addresses_.lost_link(gone.url);
    }
}

} // namespace weft
