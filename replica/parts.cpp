#include "replica/parts.hpp"

#include <utility>

namespace weft {

basic_parts::basic_parts(replica_options given, std::uint64_t seed)
    : options(std::move(given)), random(seed),
      readers(options.area.empty() ? read_gate::many_places : read_gate::few_places),
      clocks(options, turn), presence(options, random, turn), messages(options, random, turn) {
    if (!options.area.empty()) formats.leave_to_member();
}

history_parts::history_parts(basic_parts& basics, std::function<std::string()> unmet_peer)
    : ids(basics.turn, basics.readers), durability(basics.options, basics.turn),
      arbiter(basics.options, basics.turn, basics.readers, basics.clocks, basics.subscribers, ids),
      history(basics.options, basics.random, basics.turn, basics.readers, basics.clocks,
              basics.formats, basics.subscribers, ids, durability, arbiter),
      first_state(basics.turn),
      snapshots(basics.options, basics.turn, basics.formats, durability, history),
      marks(basics.turn, basics.clocks, durability, history),
      changes(basics.options, basics.formats, ids, durability, arbiter, history, first_state,
              std::move(unmet_peer)),
      indexes(basics.turn, arbiter, history, changes),
      resolutions(basics.options, ids, arbiter, history, changes),
      transfer(basics.turn, basics.readers, basics.clocks, basics.subscribers, ids, durability,
               arbiter, history, snapshots) {}

link_parts::link_parts(basic_parts& basics, history_parts& data)
    : membership(basics.options, basics.turn, data.ids, data.history, data.first_state),
      peers(basics.options, basics.random, basics.turn, data.durability, data.history,
            data.first_state, membership),
      sessions(basics.options, basics.turn, data.durability, data.history, peers),
      expiry(basics.options, basics.turn, basics.clocks, basics.formats, data.history,
             data.first_state, data.changes, membership, peers, sessions),
      leftovers(basics.options, basics.turn, data.ids, data.history, data.changes, membership,
                peers, sessions),
      holders(basics.options, basics.turn, data.durability, data.history, data.marks, membership,
              peers, sessions),
      interests(basics.turn, data.durability, data.history, sessions),
      addresses(basics.options, basics.turn, membership, peers, sessions),
      digests(basics.turn, data.ids, data.durability, data.history, peers, sessions),
      hangups(basics.turn, basics.clocks, data.history, membership, peers, sessions, interests,
              addresses, digests),
      presence_channel(basics.turn, basics.presence, basics.messages, data.history, membership,
                       sessions, hangups),
      lags(basics.options, basics.turn, data.ids, data.history, membership, peers, sessions),
      acks(basics.options, basics.turn, data.ids, data.durability, data.history, membership,
           sessions, interests, lags),
      forks(basics.turn, data.ids, data.durability, data.history, sessions, interests, hangups),
      old_members(basics.turn, basics.formats, data.history, membership, peers, sessions, hangups),
      heartbeats(basics.options, basics.turn, basics.clocks, basics.formats, data.history, sessions,
                 addresses, digests, old_members),
      sender(basics.options, basics.turn, basics.formats, data.ids, data.durability, data.history,
             data.snapshots, membership, sessions, forks, old_members, heartbeats),
      receiver(basics.options, basics.turn, data.ids, data.durability, data.history, membership,
               sessions, holders, hangups, acks, forks),
      exchange(basics.options, basics.turn, data.ids, data.durability, data.history, data.snapshots,
               data.transfer, sessions, interests, digests, acks, forks, old_members, receiver),
      watchdog(basics.options, basics.turn, data.history, sessions, interests, hangups, lags,
               heartbeats, exchange),
      enlisting(basics.options, basics.random, basics.turn, basics.formats, data.ids,
                data.durability, data.history, data.first_state, data.changes, membership, peers,
                sessions, addresses),
      claims(basics.options, basics.turn, data.ids, data.durability, data.history, data.first_state,
             data.changes, membership, peers, sessions, hangups),
      removals(basics.options, data.ids, membership, peers, sessions, hangups),
      second_writing(basics.options, data.ids, data.history, data.changes),
      neighbours(basics.options, basics.random, basics.turn, data.durability, data.history,
                 membership, peers, sessions, interests, addresses, hangups, claims, removals),
      area_holders(basics.options, basics.turn, basics.formats, data.durability, data.history,
                   data.first_state, data.changes, membership, peers, sessions, expiry, interests),
      handshake(basics.options, basics.random, basics.turn, basics.clocks, basics.formats, data.ids,
                data.durability, data.arbiter, data.history, data.first_state, membership, peers,
                sessions, interests, addresses, hangups, acks, forks, old_members, claims,
                removals),
      inbox(basics.turn, data.transfer, sessions, addresses, digests, hangups, presence_channel,
            acks, forks, heartbeats, sender, receiver, exchange, removals, handshake),
      electoral_roll(basics.options, data.history, data.changes, membership, peers, sessions, lags,
                     enlisting) {}

} // namespace weft
