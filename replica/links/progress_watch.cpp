#include "replica/links/progress_watch.hpp"

#include "base/limits.hpp"
#include "replica/step/effect.hpp"

#include <algorithm>

namespace weft {

void progress_watch::wait(const awaited_peer& peer, peer_wait what, const version_vector& here,
                          instant now, instant deadline, callback done) {
    waiter one{peer.entry, what, {}, now, deadline, std::move(done)};
    one.member = peer.member;
    if (what == peer_wait::until_it_has_all) one.target = here;
    waiting_.push_back(std::move(one));
}

void progress_watch::wait_for_linked(const version_vector& here, instant now, instant deadline,
                                     callback done) {
    waiting_.push_back(
        {std::nullopt, peer_wait::until_it_has_all, here, now, deadline, std::move(done)});
    waiting_.back().awaits_dials = !started_with_.covers(here);
}

subscription_id progress_watch::subscribe(progress_callback on_progress) {
    subscription_id id{next_subscriber_++};
    subscribers_[id] = std::move(on_progress);
    notified_.clear(); // the new one is told how it stands
    return id;
}

// Asks these peers what they have: as soon as all was sent to them, and then again and again, because some of
// it may come to them from others. An answer takes as long as the way there and back.
void progress_watch::ask(waiter& one, const std::vector<session*>& with, instant now) {
    if (with.empty() || with.front()->detour) {
        one.next_question = instant::never();
        return;
    }
    bool sent = std::all_of(with.begin(), with.end(),
                            [&](const session* s) { return s->known.covers(*one.target); });
    bool first = one.next_question == instant::never();
    bool due = first || now >= one.next_question || (sent && !one.sent);
    one.sent = sent;
    if (!due) return;
    for (session* s : with) {
        if (!s->their_applied.covers(*one.target)) s->beats.next_heartbeat = now; // with a ping
    }
    one.next_question = now.after_ms(one.pause_ms);
    one.pause_ms = std::min<std::int64_t>(2 * one.pause_ms, limits::heartbeat_ms);
}

bool progress_watch::reached(waiter& one, const std::vector<session*>& with,
                             const step_context& step, const version_vector& applied) {
    if (one.what == peer_wait::until_it_gave_all) {
        if (!one.target && !with.empty()) {
            session& s = *with.front();
            if (s.beats.stated >= one.asked) one.target = s.their_applied;
            if (s.beats.pinged < one.asked) s.beats.next_heartbeat = step.now; // with a ping
        }
        return one.target && applied.covers(*one.target);
    }
    bool all = std::all_of(with.begin(), with.end(),
                           [&](const session* s) { return s->their_applied.covers(*one.target); });
    if (all && (!with.empty() || one.is_for_all())) return true;
    ask(one, with, step.now);
    return false;
}

// Adds the detour to the waiter's member once it can be believed. Until then it gives the obstacle, if one is
// known. A detour is asked only once, and answers when the changes have arrived.
const error* progress_watch::add_detour(waiter& one, detours& relayed,
                                        std::vector<session*>& with) {
    const detour_end end{one.member, detour_purpose::call};
    if (!one.detour) one.detour = relayed.need(end);
    session* s = relayed.session_with(end);
    if (s == nullptr || !s->detour) return relayed.refusal(end);
    if (!s->shares_history()) return s->blocked ? &*s->blocked : nullptr;
    with.push_back(s);
    if (one.what == peer_wait::until_it_has_all && !s->their_applied.covers(*one.target) &&
        !s->detour->awaited_there.covers(*one.target)) {
        s->detour->awaited_there.join(*one.target);
        s->beats.next_heartbeat = s->opened;
    }
    return nullptr;
}

void progress_watch::poll(step_context& step, std::map<session_id, session>& sessions,
                          const peer_table& peers, detours& relayed,
                          const version_vector& applied) {
    if (!is_watched()) return;
    bool linking = std::any_of(peers.begin(), peers.end(), [](const peer_entry& p) {
        return p.dialing.connecting && !p.ever_open && p.dialing.failures == 0;
    });
    for (auto at = waiting_.begin(); at != waiting_.end();) {
        // The link of an address to join by gets the entry of the member that answers there.
        if (at->peer && at->member.empty()) {
            const peer_entry& entry = peers[*at->peer];
            at->member = entry.joins ? entry.dialing.led_to : entry.name;
        }
        // An entry that only the plan has made may pass to another member.
        const bool has_entry = at->peer && (at->member.empty() || peers[*at->peer].given);
        std::vector<session*> with;
        for (auto& [id, s] : sessions) {
            bool meant = at->is_for_all()
                             ? !s.forked
                             : (has_entry && s.peer == at->peer) || s.name == at->member;
            if (s.open && meant) with.push_back(&s);
        }
        const error* obstacle =
            with.empty() && !at->member.empty() ? add_detour(*at, relayed, with) : nullptr;
        const bool is_hopeless =
            obstacle != nullptr && !at->peer &&
            (obstacle->code == errc::not_held || obstacle->code == errc::incompatible);
        bool done = reached(*at, with, step, applied);
        if (done && linking && at->awaits_dials) {
            done = false;
            at->next_question = instant::never(); // linked peers have all: there is nothing to ask
        }
        if (!done && !is_hopeless && step.now < at->deadline) {
            ++at;
            continue;
        }
        result<void> outcome;
        if (!done && is_hopeless) {
            outcome = fail(*obstacle);
        } else if (!done) {
            std::string why = with.empty() ? "there is no link with that peer"
                                           : "the peer did not catch up in time";
            if (obstacle != nullptr && obstacle->detail != no_way_to(at->member).detail)
                why += ": " + obstacle->detail;
            outcome = fail(errc::timed_out, std::move(why));
        }
        step.ask(answer{std::move(at->done), std::move(outcome)});
        at = waiting_.erase(at);
    }
    if (subscribers_.empty()) return;
    for (const auto& [id, s] : sessions) {
        if (!s.open) continue;
        peer_progress now{s.name, s.their_applied.covers(applied), applied.covers(s.their_applied)};
        peer_progress& before = notified_[s.name];
        bool news = (now.has_all && !before.has_all) || (now.gave_all && !before.gave_all);
        before = now;
        if (!news) continue;
        for (const auto& [which, on_progress] : subscribers_)
            step.ask(answer{[on_progress, now](const result<void>&) { on_progress(now); }, {}});
    }
}

instant progress_watch::deadline() const {
    instant out = instant::never();
    for (const waiter& one : waiting_) out = std::min({out, one.deadline, one.next_question});
    return out;
}

void progress_watch::cancel(step_context& step, const error& why) {
    for (waiter& one : waiting_) step.ask(answer{std::move(one.done), fail(why)});
    waiting_.clear();
}

} // namespace weft
