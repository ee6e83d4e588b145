#include "replica/links/heartbeats.hpp"

#include "base/limits.hpp"
#include "replica/state/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// The answer to a ping holds our whole version vector if that has at most this many entries. Otherwise it
// holds the entries that grew since the last Ack, if those are few enough.
constexpr std::size_t answer_entries_max = 64;
// On a quiet link, a ping follows what has had no answer for so long.
constexpr std::int64_t unanswered_ms = 3'000;
constexpr std::size_t few_links = 16;
constexpr std::size_t many_links = 48;

// The time between two pings on a link, whichever side sends them. With few links, each side sends its own
// pings. With more, the two sides take turns. With many, pings are also rarer: the heartbeats of a full mesh
// of a hundred members would keep a processor busy. The peer still hears something well before it counts the
// link as lost.
std::int64_t beat_ms(std::size_t links) {
    return links > many_links ? std::int64_t{limits::heartbeat_ms} * 8 / 5
                              : std::int64_t{limits::heartbeat_ms};
}

version_vector vector_for_answer(const session& s, const version_vector& applied, bool sparing) {
    if (applied.size() <= (sparing ? 1 : answer_entries_max)) return applied;
    auto grown = applied.above(s.acked_applied());
    version_vector out;
    if (grown.size() > answer_entries_max) return out;
    for (const auto& e : grown) out.advance(e.replica, e.counter);
    // Without an entry it would not tell the peer that nothing grew.
    if (out.empty())
        out.advance(applied.entries().front().replica, applied.entries().front().counter);
    return out;
}

} // namespace

heartbeats::heartbeats(const engine_options& options, const step_context& step, clocks& clocks,
                       const member_formats& formats, const history& history, sessions& sessions,
                       addresses& addresses, digests& digests, format_exchange& format_exchange)
    : options_(options), step_(step), clocks_(clocks), formats_(formats), history_(history),
      sessions_(sessions), addresses_(addresses), digests_(digests),
      format_exchange_(format_exchange) {}

// The number of links that decides this link's pace. The link of a partial member is often slow or expensive,
// so it is paced as if there were very many.
std::size_t heartbeats::links_for_pace(const session& s) const {
    return options_.is_partial() || s.is_partial() || s.is_quiet() ? many_links + 1
                                                                   : sessions_.size();
}

void heartbeats::send(session& s, std::uint64_t pong) {
    heartbeat_message beat;
    beat.ping = pong == 0 ? static_cast<std::uint64_t>(step_.now.ns) : 0;
    beat.pong = pong;
    beat.clocks = {step_.wall_ms, clocks_.last(), 0, 0, {}};
    if (pong != 0)
        beat.applied = vector_for_answer(s, history_.applied(),
                                         options_.is_partial() || s.is_partial() || s.is_quiet());
    if (pong == 0 || s.is_quiet()) beat.clocks = clocks_.report();
    if (pong == 0) {
        s.beats.pinged = step_.now;
        s.beats.silent_before_ping_ms = step_.now.ms_since(s.last_heard);
        s.expect_answer({step_.now.ns + 1});
        std::uint64_t hash = hash_of_vector(history_.applied());
        bool sent = std::exchange(s.beats.sent_applied, hash) == hash;
        if ((s.device || options_.is_device()) &&
            history_.applied().size() > limits::device_writers_many) {
            // Every release joins this vector with the Acks that came before it.
            for (const auto& e : history_.applied().above(s.acked_applied()))
                beat.applied.advance(e.replica, e.counter);
        } else if (!sent || links_for_pace(s) <= few_links) {
            beat.applied = history_.applied();
        }
    }
    if ((pong == 0 || s.is_quiet()) && history_.own().is_sealed()) {
        beat.applied_hash = hash_of_vector(history_.applied());
        beat.digest = history_.objects().digest().words;
    }
    std::uint64_t sent = std::exchange(s.beats.sent_formats, formats_.revision());
    if (sent != formats_.revision()) beat.formats = formats_.stated(sent);
    sessions_.send(s, std::move(beat));
}

// In an area the member's link shows that the peer lives. There a heartbeat only follows changes, so that the
// digests are compared.
void heartbeats::tick(session& s) {
    if (s.beats.next_heartbeat == instant::never() &&
        s.beats.sent_applied != hash_of_vector(history_.applied()))
        s.beats.next_heartbeat =
            step_.now.after_ms(std::max<std::int64_t>(limits::heartbeat_ms, s.beats.keep_alive_ms));
    bool is_overdue = s.is_quiet() && options_.is_common() && s.expects_answer() &&
                      s.beats.pinged < s.last_heard &&
                      step_.now.ms_since(s.beats.expects_from) >= unanswered_ms;
    if (step_.now < s.beats.next_heartbeat && !is_overdue) return;
    send(s, 0);
    s.beats.next_heartbeat = instant::never();
    if (!options_.is_common()) return;
    addresses_.ask(s);
    std::size_t links = links_for_pace(s);
    s.beats.next_heartbeat = step_.now.after_ms(beat_ms(links) * (links > few_links ? 2 : 1));
    if (s.is_quiet()) plan_keep_alive(s);
}

// The side that dialed pings. The other side does only if no ping came.
void heartbeats::plan_keep_alive(session& s) const {
    s.beats.next_heartbeat =
        step_.now.after_ms(s.beats.keep_alive_ms + (s.dialed ? 0 : limits::silence_ms_max));
}

void heartbeats::on_heartbeat(session& s, const heartbeat_message& beat) {
    if (beat.pong != 0) {
        // Unsigned, because a peer may send any number.
        auto trip_ns =
            static_cast<std::int64_t>(static_cast<std::uint64_t>(step_.now.ns) - beat.pong);
        if (trip_ns > 0) s.beats.rtt_us = std::max<std::int64_t>(trip_ns / 1000, 1);
        s.beats.is_suspect = false;
        s.beats.survived_ms = std::max(s.beats.survived_ms, s.beats.silent_before_ping_ms);
        s.beats.answered = {std::min(step_.now.ns, static_cast<std::int64_t>(beat.pong))};
    }
    // A member shows a device no vector of the common area.
    // On a quiet link, the hash in an answer states an empty vector.
    if (beat.ping != 0 || !beat.applied.empty() ||
        (s.their_applied.empty() && beat.applied_hash == hash_of_vector({})) ||
        (options_.is_device() && options_.is_common())) {
        s.their_applied.join(beat.applied);
        s.beats.stated = s.beats.answered;
    }
    clocks_.observe(beat.clocks.newest);
    format_exchange_.hear(beat.formats);
    if (options_.is_common() && options_.is_device())
        clocks_.hear_time(s.name, beat.clocks.wall_ms, std::max(s.opened, s.beats.answered));
    if (options_.is_common() && (beat.ping != 0 || s.is_quiet())) clocks_.hear(s.name, beat.clocks);
    if (beat.ping == 0 && !s.is_quiet()) return;
    s.interest.has_more = s.interest.has_more || !history_.applied().covers(s.their_applied);
    s.lag.probe_stale = true;
    if (beat.ping == 0) return digests_.compare(s, beat);
    send(s, beat.ping);
    if (s.is_quiet()) {
        if (options_.is_common() && !s.beats.is_prompt && s.beats.next_heartbeat > step_.now)
            plan_keep_alive(s);
    } else if (links_for_pace(s) > few_links &&
               options_.is_common()) { // it is the other side's turn next time
        std::int64_t pause_ms = beat_ms(links_for_pace(s));
        instant slot =
            std::min(step_.now.after_ms(pause_ms), s.beats.pinged.after_ms(2 * pause_ms));
        s.beats.next_heartbeat = std::max(s.beats.next_heartbeat, slot);
    }
    digests_.compare(s, beat);
}

} // namespace weft
