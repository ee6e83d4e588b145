#include "replica/links/inbox.hpp"

#include "base/limits.hpp"

namespace weft {

inbox::inbox(step_context& step, state_transfer& transfer, sessions& sessions, addresses& addresses,
             digests& digests, session_teardown& session_teardown,
             presence_channel& presence_channel, acks& acks, forks& forks, heartbeats& heartbeats,
             sender& sender, receiver& receiver, state_giver& giver, state_exchange& exchange,
             removals& removals, handshake& handshake)
    : step_(step), transfer_(transfer), sessions_(sessions), addresses_(addresses),
      digests_(digests), teardown_(session_teardown), presence_channel_(presence_channel),
      acks_(acks), forks_(forks), heartbeats_(heartbeats), sender_(sender), receiver_(receiver),
      giver_(giver), exchange_(exchange), removals_(removals), handshake_(handshake) {}

void inbox::on_received(const received& got) {
    session* s = sessions_.find(got.session);
    if (s == nullptr) return;
    s->last_heard = step_.now;
    if (peer_entry* entry = sessions_.entry_of(*s)) {
        entry->traffic.bytes_in += got.frame_bytes;
        if (s->open) entry->may_not_count_us = false;
    }
    if (s->tries) return handshake_.hear_tried(*s, got.what);
    if (const auto* preface = std::get_if<preface_message>(&got.what))
        return handshake_.on_preface(*s, *preface);
    bool greeting = std::holds_alternative<hello_message>(got.what);
    bool notice = std::holds_alternative<notice_message>(got.what);
    bool of_removals = std::holds_alternative<removals_message>(got.what);
    if (s->greeting.held && !notice && !of_removals)
        return; // the peer says it again on its next link
    if (!s->open && !greeting && !notice && !of_removals) {
        teardown_.drop(s->id, {errc::bad_message, s->url + ": a message before Hello"}, true);
        return;
    }
    s->greeting.is_accepted = s->greeting.is_accepted || (s->open && !notice && !of_removals);
    if (!forks_.check_message(*s, got)) return;
    std::visit([&](const auto& what) { deliver(*s, what); }, got.what);
    if (session* still = sessions_.find(got.session)) {
        sessions_.count_vectors(*still);
        teardown_.keep_vectors_in_budget();
    }
}

template <class Message>
void inbox::deliver(session& s, const Message& incoming) {
    // clang-format off
    if constexpr (std::same_as<Message, hello_message>) handshake_.on_hello(s, incoming);
    if constexpr (std::same_as<Message, interest_message>) sender_.on_interest(s, incoming);
    if constexpr (std::same_as<Message, runs_message>) receiver_.on_runs(s, incoming);
    if constexpr (std::same_as<Message, ack_message>) acks_.on_ack(s, incoming);
    if constexpr (std::same_as<Message, relay_message>) acks_.on_relay(s, incoming);
    if constexpr (std::same_as<Message, removals_message>) removals_.on_removals(s, incoming);
    if constexpr (std::same_as<Message, address_message>) addresses_.on_address(s, incoming);
    if constexpr (std::same_as<Message, heartbeat_message>) heartbeats_.on_heartbeat(s, incoming);
    if constexpr (std::same_as<Message, notice_message>) on_notice(s, incoming);
    if constexpr (std::same_as<Message, digests_message>) digests_.on_digests(s, incoming);
    if constexpr (std::same_as<Message, check_message>) digests_.on_check(s, incoming);
    if constexpr (std::same_as<Message, state_request>) giver_.on_request(s, incoming);
    if constexpr (std::same_as<Message, state_chunk>) transfer_.on_chunk(s.id, incoming);
    if constexpr (std::same_as<Message, presence_message>) presence_channel_.on_presence(s, incoming);
    if constexpr (std::same_as<Message, fork_message>) forks_.on_message(s, incoming);
    if constexpr (std::same_as<Message, difference_message>) exchange_.on_difference(s, incoming);
    // clang-format on
    // An unknown message of a newer peer is passed over.
}

void inbox::on_notice(session& s, const notice_message& notice) {
    peer_entry* entry = sessions_.entry_of(s);
    if (is_stop(notice)) {
        if (entry != nullptr) entry->stopped = true;
        return;
    }
    // The peer refuses an origin that we hold, or cannot read its log: show that in our status too.
    if ((notice.code == errc::dot_reused ||
         notice.detail.find(unreadable_log_notice) != std::string::npos) &&
        entry != nullptr)
        entry->blocked = error{notice.code, "it says: " + notice.detail};
    // One peer's opinion of our clock is not reported: heartbeats tell what most members think of it.
    if (notice.code != errc::clock_ahead) {
        step_.report_rate_limited(severity::warning, "session.notice", s.shown_name(),
                                  "the peer says " + std::string(to_string(notice.code)) + ": " +
                                      notice.detail);
    }
    if (notice.code == errc::dot_reused) exchange_.on_refused(s, limits::bad_state_ms);
    if (notice.code == errc::outdated) exchange_.on_refused(s, limits::transfer_stall_ms);
    if (notice.fatal) {
        if (entry != nullptr) ++entry->dialing.refusals;
        teardown_.drop(s.id, {notice.code, "the peer closed: " + notice.detail}, false);
    }
}

} // namespace weft
