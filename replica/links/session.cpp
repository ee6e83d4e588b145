#include "replica/links/session.hpp"

#include "base/check.hpp"
#include "replica/storage/mark_store.hpp"

#include <algorithm>

namespace weft {

namespace {

bool admitted(const interest_message& by, replica_id origin, replica_id sender) {
    if (by.only_own) return origin == sender;
    return !std::binary_search(by.except.begin(), by.except.end(), origin);
}

} // namespace

bool session::wants(replica_id origin, replica_id self) const {
    return admitted(sending.interest, origin, self);
}

bool session::asked_for(replica_id origin) const {
    return admitted(interest.asked, origin, their_id);
}

std::size_t session::vector_bytes() const {
    std::size_t entries = 0;
    for (const version_vector* each :
         {&greeting.sent_floor, &greeting.their_start, &greeting.our_start, &greeting.their_floor,
          &sending.interest.applied, &known, &interest.asked.applied, &acks.reported_applied,
          &acks.reported_durable, &their_applied, &their_durable, &interest.lacked,
          &interest.lacked_at, &fork.lacked_past, &lag.probe}) {
        entries += each->size();
    }
    if (detour) entries += detour->awaited_there.size() + detour->awaited_here.size();
    return entries * sizeof(version_vector::entry) +
           (sending.interest.except.size() + interest.asked.except.size() + greeting.rights.size() +
            greeting.claims.size()) *
               sizeof(replica_id);
}

void session::take_hello(const hello_message& hello, const version_vector& applied,
                         log_index log_end) {
    name = hello.name;
    their_id = hello.id;
    greeting.nonce = hello.process_nonce;
    greeting.their_start = their_applied = known = vector_of(hello.applied);
    greeting.their_floor = hello.floor;
    greeting.our_start = applied;
    greeting.our_end = log_end;
    greeting.rules_version = hello.rules_version;
    greeting.features = hello.features;
    greeting.rights = hello.rights;
    greeting.claims = hello.claims;
}

void session::take_interest(interest_message fresh) {
    their_applied.join(fresh.applied);
    lag.probe_stale = true;
    if (fresh.resend) {
        known = fresh.applied;
    } else {
        known.join(fresh.applied);
    }
    if (device) fresh.applied = {};
    sending.interest = std::move(fresh);
    // The list is searched for each run.
    std::sort(sending.interest.except.begin(), sending.interest.except.end());
    sending.wanted = true;
}

void session::take_ack(const ack_message& ack) {
    for (const auto& e : ack.applied) {
        their_applied.advance(e.replica, e.counter);
        known.advance(e.replica, e.counter);
    }
    lag.probe_stale = true;
    for (const auto& e : ack.durable) their_durable.advance(e.replica, e.counter);
    flow.acked_bytes = std::max(flow.acked_bytes, std::min(ack.taken_bytes, flow.sent_bytes));
}

std::optional<ack_message> session::make_ack(const version_vector& applied,
                                             const version_vector& durable, bool waiting) {
    ack_message out;
    out.applied = applied.above(acks.reported_applied);
    out.durable = durable.above(acks.reported_durable);
    out.taken_bytes = flow.taken_bytes;
    out.waiting = waiting;
    bool news =
        !out.applied.empty() || !out.durable.empty() || flow.taken_bytes != acks.reported_bytes;
    if (!news && !waiting) return std::nullopt;
    acks.reported_applied = applied;
    acks.reported_durable = durable;
    acks.reported_bytes = flow.taken_bytes;
    return out;
}

std::optional<ack_message> session::make_ack(const std::shared_ptr<const acked_vectors>& now) {
    if (acks.shared == now && flow.taken_bytes == acks.reported_bytes) return std::nullopt;
    const auto before = std::exchange(acks.shared, now);
    acks.reported_bytes = flow.taken_bytes;
    return ack_message{now->applied.above(before->applied), now->durable.above(before->durable),
                       flow.taken_bytes};
}

void session::ping_behind_data(instant now) {
    if (!beats.is_prompt) return;
    beats.next_heartbeat =
        std::min(beats.next_heartbeat, std::max(now, beats.pinged.after_ms(limits::heartbeat_ms)));
}

void session::check_invariants() const {
    // Who is there.
    WEFT_CHECK(!device || (!peer && !dialed));
    WEFT_CHECK(!tries || (dialed && !open));
    WEFT_CHECK(!open || (greeting.greeted && !name.empty() && their_id != replica_id{} &&
                         (peer || device || detour)));
    WEFT_CHECK(!detour || (!peer && !device && flow.sent_bytes == 0 && flow.taken_bytes == 0));
    // Nothing moves before both Hellos.
    bool has_moved = caught_up || sending.wanted || sending.reading || interest.asked_once ||
                     state.serving || flow.sent_bytes > 0 || flow.taken_bytes > 0 ||
                     !their_durable.empty();
    WEFT_CHECK(open || !(has_moved || forked || fork.compares > 0 || fork.doubted));
    // What stops a session is told.
    WEFT_CHECK(!forked || blocked);
    WEFT_CHECK(fork.origins.empty() || forked);
    // Bytes on their way.
    WEFT_CHECK(flow.acked_bytes <= flow.sent_bytes && acks.reported_bytes <= flow.taken_bytes);
    WEFT_CHECK(flow.owed_end <= flow.frames_bytes);
    WEFT_CHECK(flow.shared_runs.empty() || flow.undrained_bytes > 0);
    WEFT_CHECK(sending.wanted || (flow.sent_bytes == 0 && !sending.reading));
    WEFT_CHECK(!state.serving || state.serve_until <= state.serving->size);
    WEFT_CHECK(beats.keep_alive_ms >= 0 && (!beats.is_prompt || is_quiet()));
}

} // namespace weft
