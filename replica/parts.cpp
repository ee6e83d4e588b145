#include "replica/parts.hpp"

#include "replica/links/device_sessions.hpp"

#include <utility>

namespace weft {

basic_parts::basic_parts(engine_options chosen, std::uint64_t seed)
    : options(std::move(chosen)), random(seed),
      readers(options.is_common() ? read_gate::many_places : read_gate::few_places),
      clocks(options, step), presence(options, random, step), messages(options, random, step) {
    if (!options.is_common()) formats.leave_to_member();
}

history_parts::history_parts(basic_parts& basics)
    : ids(basics.step, basics.readers), durability(basics.options, basics.step),
      arbiter(basics.options, basics.step, basics.readers, basics.clocks, basics.subscribers, ids),
      history(basics.options, basics.random, basics.step, basics.readers, basics.clocks,
              basics.formats, basics.subscribers, ids, durability, arbiter),
      initial_sync(basics.step), snapshots(basics.options, basics.step, durability, history),
      marks(basics.step, basics.clocks, durability, history),
      changes(basics.options, ids, durability, arbiter, history, initial_sync),
      indexes(basics.step, arbiter, history, changes),
      copies(basics.options, basics.step, ids, arbiter, history, initial_sync, changes),
      resolutions(basics.options, ids, arbiter, history, changes, copies),
      transfer(basics.step, basics.readers, basics.clocks, basics.subscribers, ids, durability,
               arbiter, history, snapshots),
      pager(basics.options, basics.step, history, snapshots),
      rejoin_replay(basics.options, ids, history, changes) {}

link_parts::link_parts(basic_parts& basics, history_parts& data)
    : membership(basics.options, basics.step, data.ids, data.history, data.initial_sync),
      peers(basics.options, basics.random, basics.step, data.durability, data.history,
            data.initial_sync, membership),
      sessions(basics.options, basics.step, data.durability, data.history, peers),
      detours(basics.options, basics.step, peers, sessions),
      expiry(basics.options, basics.step, basics.clocks, basics.formats, data.history,
             data.initial_sync, data.changes, membership, peers, sessions),
      tombstone_collection(basics.options, basics.step, data.ids, data.arbiter, data.history,
                           data.changes, membership, peers, detours, expiry),
      holders(basics.options, basics.step, data.durability, data.history, data.marks, membership,
              peers, sessions),
      interests(basics.step, data.durability, data.history, sessions),
      addresses(basics.options, basics.step, membership, peers, sessions),
      digests(basics.step, data.ids, data.durability, data.history, peers, sessions),
      session_teardown(basics.step, basics.clocks, data.history, membership, peers, sessions,
                       detours, interests, addresses, digests),
      presence_channel(basics.options, basics.step, data.durability, basics.presence,
                       basics.messages, data.history, membership, sessions, session_teardown),
      lags(basics.options, basics.step, data.ids, data.history, membership, peers, sessions),
      acks(basics.options, basics.step, data.ids, data.durability, data.history, membership,
           sessions, interests, lags),
      forks(basics.options, basics.step, data.ids, data.durability, data.history, sessions,
            interests, session_teardown),
      format_exchange(basics.step, basics.formats, membership, sessions),
      heartbeats(basics.options, basics.step, basics.clocks, basics.formats, data.history, sessions,
                 addresses, digests, format_exchange),
      sender(basics.options, basics.step, basics.formats, data.ids, data.durability, data.history,
             data.snapshots, membership, sessions, forks, heartbeats),
      receiver(basics.options, basics.step, data.ids, data.durability, data.history, membership,
               sessions, holders, session_teardown, acks, forks),
      differences_in(basics.options, basics.step, data.history, data.transfer, peers, sessions,
                     session_teardown),
      differences_out(basics.options, basics.step, data.ids, data.durability, data.history,
                      sessions),
      giver(basics.options, basics.step, data.ids, data.durability, data.history, data.snapshots,
            sessions, forks, differences_out),
      exchange(basics.step, data.durability, data.history, data.transfer, sessions, interests,
               digests, acks, forks, receiver, session_teardown, differences_in, giver),
      watchdog(basics.options, basics.step, data.history, sessions, interests, session_teardown,
               lags, heartbeats, giver),
      claims(basics.options, basics.step, data.ids, data.durability, data.history,
             data.initial_sync, data.changes, membership, peers, sessions, detours, expiry,
             session_teardown),
      removals(basics.options, data.ids, membership, peers, sessions, session_teardown),

      handshake(basics.options, basics.random, basics.step, basics.clocks, basics.formats, data.ids,
                data.durability, data.history, data.initial_sync, membership, peers, sessions,
                interests, addresses, session_teardown, acks, forks, format_exchange, claims,
                removals),
      inbox(basics.step, data.transfer, sessions, addresses, digests, session_teardown,
            presence_channel, acks, forks, heartbeats, sender, receiver, giver, exchange, removals,
            handshake) {}

link_parts::~link_parts() = default;

device_sessions& link_parts::serve_devices(basic_parts& basics, history_parts& data) {
    if (!devices) {
        devices = std::make_unique<device_sessions>(basics.options, basics.step, basics.formats,
                                                    data.ids, data.durability, data.history,
                                                    data.snapshots, membership, peers, sessions,
                                                    detours, expiry, forks, heartbeats, handshake);
    }
    return *devices;
}

relay_parts::relay_parts(basic_parts& basics, history_parts& data, link_parts& links)
    : polls(basics.step, links.detours),
      sessions(basics.options, basics.step, data.ids, data.durability, data.history,
               links.membership, links.sessions, links.detours, links.session_teardown, links.lags,
               links.forks, links.giver, links.removals, links.handshake, links.inbox, polls) {}

common_parts::common_parts(basic_parts& basics, history_parts& data, link_parts& links)
    : member_registration(basics.options, basics.random, basics.step, data.ids, data.durability,
                          data.history, data.initial_sync, data.changes, links.membership,
                          links.peers, links.sessions, links.addresses, basics.formats),
      rule_keeper(basics.options, basics.step, data.history, data.changes, member_registration,
                  links.sessions),
      old_readers(basics.options, basics.step, basics.formats, data.history, data.initial_sync,
                  data.changes, links.membership, links.peers, member_registration),
      map_exchange(basics.options, basics.step, data.durability, links.membership, links.peers,
                   links.sessions, links.session_teardown, links.handshake.rules_of_peers(),
                   links.handshake.nonce()),
      neighbours(basics.options, basics.random, basics.step, data.durability, links.membership,
                 links.peers, links.sessions, links.detours, links.interests, links.addresses,
                 links.session_teardown, links.claims, links.removals, basics.formats,
                 map_exchange),
      absence_checks(basics.options, basics.step, links.peers, links.sessions),
      priority_check(basics.options, basics.step, data.history, data.initial_sync, links.membership,
                     links.peers, links.sessions),
      election_state(basics.options, data.history, data.changes, links.membership, links.peers,
                     links.sessions, links.lags, member_registration) {}

area_parts::area_parts(basic_parts& basics, history_parts& data, link_parts& links)
    : area_holders(basics.options, basics.step, data.durability, data.history, data.initial_sync,
                   data.changes, links.membership, links.peers, links.sessions, links.expiry,
                   links.interests, links.handshake, links.session_teardown, links.forks.roll()) {}

} // namespace weft
