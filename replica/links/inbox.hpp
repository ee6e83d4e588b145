#pragma once
#include "replica/history/state_transfer.hpp"
#include "replica/links/acks.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/digests.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/handshake.hpp"
#include "replica/links/heartbeats.hpp"
#include "replica/links/presence_channel.hpp"
#include "replica/links/receiver.hpp"
#include "replica/links/removals.hpp"
#include "replica/links/sender.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/links/state_exchange.hpp"
#include "replica/step/step_context.hpp"

namespace weft {

// Owns nothing. Gives each message of a peer to the part that it is for, and takes the peer's notices.
class inbox {
public:
    inbox(step_context& step, state_transfer& transfer, sessions& sessions, addresses& addresses,
          digests& digests, session_teardown& session_teardown, presence_channel& presence_channel,
          acks& acks, forks& forks, heartbeats& heartbeats, sender& sender, receiver& receiver,
          state_giver& giver, state_exchange& exchange, removals& removals, handshake& handshake);

    void on_received(const received& got);

private:
    template <class Message>
    void deliver(session& s, const Message& incoming);

    void on_notice(session& s, const notice_message& notice);

    step_context& step_;
    state_transfer& transfer_;
    sessions& sessions_;
    addresses& addresses_;
    digests& digests_;
    session_teardown& teardown_;
    presence_channel& presence_channel_;
    acks& acks_;
    forks& forks_;
    heartbeats& heartbeats_;
    sender& sender_;
    receiver& receiver_;
    state_giver& giver_;
    state_exchange& exchange_;
    removals& removals_;
    handshake& handshake_;
};

} // namespace weft
