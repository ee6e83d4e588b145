#pragma once
#include "replica/acks.hpp"
#include "replica/addresses.hpp"
#include "replica/digests.hpp"
#include "replica/forks.hpp"
#include "replica/handshake.hpp"
#include "replica/hangups.hpp"
#include "replica/heartbeats.hpp"
#include "replica/presence_channel.hpp"
#include "replica/receiver.hpp"
#include "replica/removals.hpp"
#include "replica/sender.hpp"
#include "replica/sessions.hpp"
#include "replica/state_exchange.hpp"
#include "replica/state_transfer.hpp"
#include "replica/turn.hpp"

namespace weft {

// Owns nothing. Gives each message of a peer to the part that it is for, and takes the peer's notices.
class inbox {
public:
    inbox(turn& turn, state_transfer& transfer, sessions& sessions, addresses& addresses,
          digests& digests, hangups& hangups, presence_channel& presence_channel, acks& acks,
          forks& forks, heartbeats& heartbeats, sender& sender, receiver& receiver,
          state_exchange& exchange, removals& removals, handshake& handshake);

    void on_received(const received& got);

private:
    template <class Message>
    void deliver(session& s, const Message& said);

    void on_notice(session& s, const notice_message& notice);

    turn& turn_;
    state_transfer& transfer_;
    sessions& sessions_;
    addresses& addresses_;
    digests& digests_;
    hangups& hangups_;
    presence_channel& presence_channel_;
    acks& acks_;
    forks& forks_;
    heartbeats& heartbeats_;
    sender& sender_;
    receiver& receiver_;
    state_exchange& exchange_;
    removals& removals_;
    handshake& handshake_;
};

} // namespace weft
