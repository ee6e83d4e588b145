#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/interests.hpp"
#include "replica/links/lags.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

// Owns `session::acks`, and the confirmations that this replica relays. Decides when a peer is told what is
// applied and durable here. Handles the Acks of peers.
//
// Members without a link, such as two leaves of a star, acknowledge through relays. A member that waits for
// others tells its neighbours. They pass the question on, and pass back which members have the change on
// their disks. All of that is forgotten when nobody waits. Without a list of members nobody knows the
// links. Then a member asks explicitly, and its question goes only to the peers of its peers.
class acks {
public:
    acks(const engine_options& options, const step_context& step, const own_ids& ids,
         durability& durability, const history& history, const membership& membership,
         sessions& sessions, const interests& interests, lags& lags);

    // Sends an Ack now, if there is something to tell.
    void send(session& s);
    // Sends an Ack to all peers after limits::ack_delay_ms.
    void send_soon();
    // Asks the peer to sync its log, and to acknowledge at once.
    void ask_for_durable(session& s);
    // More is durable here: peers that wait for it are told at once.
    void on_synced();
    void on_ack(session& s, const ack_message& ack);
    void on_relay(session& s, const relay_message& incoming);
    // Passes on questions and answers of members without a link.
    void relay();
    // Whether it does so now. An area then needs its channels, though nothing may be left to sync.
    [[nodiscard]] bool is_relaying() const { return step_.now < forgets_at_; }
    // Sends the Acks that are due.
    void tick();
    [[nodiscard]] instant due() const;

private:
    void ack_at_once(session& s);
    void await(session& s, const std::vector<replica_id>& whose);
    [[nodiscard]] bool asks_beyond_peers() const;
    [[nodiscard]] bool relays() const;
    [[nodiscard]] bool is_on_way(const session& s, replica_id origin) const;
    [[nodiscard]] bool needs_relay(const session& asker, replica_id whose) const;
    void answer_origin(session& s);
    [[nodiscard]] std::vector<replica_id> awaited_beyond(const session& s) const;

    const engine_options& options_;
    const step_context& step_;
    const own_ids& ids_;
    durability& durability_;
    const history& history_;
    const membership& membership_;
    sessions& sessions_;
    const interests& interests_;
    lags& lags_;

    instant next_acks_ = instant::never();
    instant next_question_; // see asks_beyond_peers
    // Replica id -> member without a link to this one -> the newest operation that it has on its disk.
    std::map<replica_id, std::map<std::string, std::uint64_t>> confirmed_;
    instant forgets_at_; // these confirmations
};

} // namespace weft
