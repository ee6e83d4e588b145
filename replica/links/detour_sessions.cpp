#include "replica/links/detour_sessions.hpp"

#include "base/limits.hpp"
#include "replica/links/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint64_t features_of_detours = feature_checks | feature_election | feature_consent |
                                              feature_areas | feature_full | feature_forks;

template <class... Kinds>
bool is_any_of(const message& what) {
    return (std::holds_alternative<Kinds>(what) || ...);
}

instant detour_hello_due(const session& s) {
    return s.open ? instant::never() : s.opened.after_ms(limits::detour_open_ms_max);
}

} // namespace

// The side that opens says Hello second, so a detour that leads nowhere costs only a few bytes.
void detour_sessions::on_link_up(const link_up& up) {
    session s;
    s.id = up.session;
    s.detour = session_detour{*up.detour};
    s.url = up.url;
    s.opened = s.last_heard = step_.now;
    s.beats.next_heartbeat = instant::never();
    if (s.detour->is_own && !detours_.on_up(s)) return step_.ask(close_link{s.id});
    session& kept = sessions_.add(std::move(s));
    if (!kept.detour->is_own) greet(kept);
}

void detour_sessions::greet(session& s) {
    if (std::exchange(s.greeting.greeted, true)) return;
    hello_message hello = handshake_.make_hello();
    s.greeting.sent_features = hello.features &= features_of_detours;
    hello.floor = {};
    hello.formats.clear();
    hello.url.clear();
    s.acks.reported_applied = history_.applied();
    sessions_.send(s, std::move(hello));
}

result<void> detour_sessions::check_hello(const session& s, const hello_message& hello) const {
    // Links join the two, so they are of one cluster, whatever its id is at the moment.
    const hello_verdict verdict = judge_hello(hello, s,
                                              {options_.cluster, 0, options_.name, ids_.id(),
                                               handshake_.nonce(), history_.applied(), false});
    if (verdict.refused) return fail(*verdict.refused);
    if (verdict.is_own || hello.name != s.detour->end.member)
        return fail(errc::bad_message, s.url + ": its Hello is that of '" + hello.name + "'");
    if (removals_.keeps_out(hello.name, hello.id, hello.rights))
        return fail(removal_of_member(hello.name));
    return {};
}

void detour_sessions::on_hello(session& s, const hello_message& hello) {
    if (auto good = check_hello(s, hello); !good) return teardown_.drop(s.id, good.error(), true);
    teardown_.drop_those(
        [&](const session& other) {
            return other.open && other.detour && other.detour->end == s.detour->end &&
                   other.detour->is_own == s.detour->is_own;
        },
        {errc::closed, "replaced by a newer detour"}, false);
    greet(s);
    s.open = true;
    if (s.carries_votes()) membership_.note_news();
    s.take_hello(hello, history_.applied(), history_.tail().end());
    s.greeting.features &= features_of_detours;
    (void)forks_.check_hello(s, hello);
}

void detour_sessions::on_received(const received& got) {
    session& s = sessions_.at(got.session);
    if (const auto* hello = std::get_if<hello_message>(&got.what)) {
        on_hello(s, *hello);
    } else if (is_any_of<notice_message, check_message, digests_message, fork_message,
                         state_request, state_chunk>(got.what)) {
        return inbox_.on_received(got);
    } else if (!s.open || !forks_.check_message(s, got)) {
        return;
    } else if (const auto* ack = std::get_if<ack_message>(&got.what)) {
        s.take_ack(*ack);
    } else if (const auto* beat = std::get_if<heartbeat_message>(&got.what)) {
        on_heartbeat(s, *beat);
    } else if (is_any_of<interest_message>(got.what)) {
        s.sending.wanted = true;
    }
    if (session* still = sessions_.find(got.session)) {
        sessions_.count_vectors(*still);
        teardown_.keep_vectors_in_budget();
    }
}

void detour_sessions::on_heartbeat(session& s, const heartbeat_message& beat) {
    if (beat.pong != 0)
        s.beats.stated = {std::min(s.beats.pinged.ns, static_cast<std::int64_t>(beat.pong))};
    if (beat.ping == 0) return;
    s.detour->awaited_here = beat.applied;
    send_ack(s);
    heartbeat_message pong;
    pong.pong = beat.ping;
    sessions_.send(s, std::move(pong));
}

void detour_sessions::send_ack(session& s) {
    s.detour->acked_at = step_.now;
    if (auto ack = s.make_ack(history_.applied(), durability_.confirmed(), false))
        sessions_.send(s, std::move(*ack));
}

// Voters follow each other's lag. Others hear only of what they wait for. A part of that may be all that one
// of their callers needs.
instant detour_sessions::ack_due(const session& s) const {
    const version_vector& here = history_.applied();
    const version_vector& told = s.acks.reported_applied;
    if (s.carries_votes())
        return told.covers(here) ? instant::never()
                                 : s.detour->acked_at.after_ms(limits::ack_delay_ms);
    const bool has_news = std::ranges::any_of(s.detour->awaited_here.entries(), [&](const auto& e) {
        return told.at(e.replica) < std::min(e.counter, here.at(e.replica));
    });
    if (!has_news) return instant::never();
    return here.covers(s.detour->awaited_here) ? step_.now
                                               : s.detour->acked_at.after_ms(limits::heartbeat_ms);
}

void detour_sessions::serve(session& s) {
    // This Interest asks for nothing. It says that the peer's Hello was read, and has shown no fork.
    if (!s.stands_still() && !std::exchange(s.interest.asked_once, true)) {
        send_ack(s);
        sessions_.send(s, interest_message{});
    }
    if (step_.now >= ack_due(s)) send_ack(s);
    if (step_.now >= s.beats.next_heartbeat) {
        s.beats.next_heartbeat = instant::never();
        s.beats.pinged = step_.now;
        heartbeat_message ping;
        ping.ping = static_cast<std::uint64_t>(step_.now.ns);
        for (const auto& e : s.detour->awaited_there.above(s.their_applied))
            ping.applied.advance(e.replica, e.counter);
        sessions_.send(s, std::move(ping));
    }
    s.caught_up =
        s.caught_up || (s.shares_history() && s.their_applied.covers(s.greeting.our_start) &&
                        history_.applied().covers(s.greeting.their_start));
    if (s.carries_votes()) lags_.probe(s);
    giver_.serve(s);
}

void detour_sessions::tick() {
    callers_.tick();
    for (session_id id : detours_.tick())
        teardown_.drop(id, {errc::closed, "the detour is not needed any more"}, false);
    std::vector<session_id> silent;
    for (auto& [id, s] : sessions_.detours()) {
        if (s.open) serve(s);
        if (step_.now >= detour_hello_due(s)) silent.push_back(id);
    }
    for (session_id id : silent)
        teardown_.drop(id, {errc::link_lost, "no Hello came through the relays"}, false);
}

instant detour_sessions::due() const {
    instant out = std::min(callers_.due(), detours_.due());
    for (const auto& [id, s] : sessions_.detours())
        out = std::min(out,
                       s.open ? std::min(ack_due(s), s.beats.next_heartbeat) : detour_hello_due(s));
    return out;
}

} // namespace weft
