#pragma once
#include "replica/afresh/rejoin_replay.hpp"
#include "replica/cluster/absence_checks.hpp"
#include "replica/cluster/area_holders.hpp"
#include "replica/cluster/map_exchange.hpp"
#include "replica/cluster/neighbours.hpp"
#include "replica/cluster/old_readers.hpp"
#include "replica/cluster/priority_check.hpp"
#include "replica/cluster/rule_keeper.hpp"
#include "replica/history/copy_keeper.hpp"
#include "replica/history/indexes.hpp"
#include "replica/history/pager.hpp"
#include "replica/history/resolutions.hpp"
#include "replica/links/detour_sessions.hpp"
#include "replica/links/expiry.hpp"
#include "replica/links/holders.hpp"
#include "replica/links/progress_watch.hpp"
#include "replica/links/tombstone_collection.hpp"
#include "replica/links/watchdog.hpp"
#include "replica/primary/election_state.hpp"

#include <functional>
#include <memory>
#include <string>

// The parts of a core, lowest first. Each part owns its state, and borrows the parts that its constructor
// names. It can name only parts that stand above it here; tests/tidy.py holds the includes to this order.
// What a lower part has to tell a higher one is returned, or kept until the higher one asks.
namespace weft {

class device_sessions; // replica/links/device_sessions.hpp

// What all other parts of a replica share.
struct basic_parts {
    basic_parts(engine_options chosen, std::uint64_t seed);

    engine_options options;
    random_generator random;
    read_gate readers;
    weft::step_context step;
    member_formats formats;
    weft::subscribers subscribers;
    weft::clocks clocks;
    weft::presence presence;
    weft::messages messages;
};

// One history, with all that is decided about it alone. These parts know no links.
struct history_parts {
    explicit history_parts(basic_parts& basics);

    own_ids ids;
    weft::durability durability;
    weft::arbiter arbiter;
    weft::history history;
    weft::initial_sync initial_sync;
    weft::snapshots snapshots;
    weft::marks marks;
    local_changes changes;
    weft::indexes indexes;
    copy_keeper copies;
    weft::resolutions resolutions;
    state_transfer transfer;
    weft::pager pager;
    weft::rejoin_replay rejoin_replay;
};

// The other members, and the links with them.
struct link_parts {
    link_parts(basic_parts& basics, history_parts& data);
    ~link_parts();
    // Makes `devices`, if that is null.
    device_sessions& serve_devices(basic_parts& basics, history_parts& data);

    weft::membership membership;
    weft::peers peers;
    weft::sessions sessions;
    weft::detours detours;
    weft::expiry expiry;
    weft::tombstone_collection tombstone_collection;
    weft::holders holders;
    weft::interests interests;
    weft::addresses addresses;
    weft::digests digests;
    weft::session_teardown session_teardown;
    weft::presence_channel presence_channel;
    weft::lags lags;
    weft::acks acks;
    weft::forks forks;
    weft::format_exchange format_exchange;
    weft::heartbeats heartbeats;
    weft::sender sender;
    weft::receiver receiver;
    weft::differences_in differences_in;
    weft::differences_out differences_out;
    state_giver giver;
    state_exchange exchange;
    weft::watchdog watchdog;
    rights_claims claims;
    weft::removals removals;
    weft::handshake handshake;
    weft::inbox inbox;
    progress_watch progress;
    std::unique_ptr<device_sessions> devices; // null until a device has linked with this area
};

// The sessions with members that have no link with this one.
struct relay_parts {
    relay_parts(basic_parts& basics, history_parts& data, link_parts& links);

    poll_callers polls;
    detour_sessions sessions;
};

// What only the common area has: it writes the list of members, follows the plan, and holds what the election
// reads.
struct common_parts {
    common_parts(basic_parts& basics, history_parts& data, link_parts& links);

    weft::member_registration member_registration;
    weft::rule_keeper rule_keeper;
    weft::old_readers old_readers;
    weft::map_exchange map_exchange;
    weft::neighbours neighbours;
    weft::absence_checks absence_checks;
    weft::priority_check priority_check;
    weft::election_state election_state;
};

// What every other area has in their place.
struct area_parts {
    area_parts(basic_parts& basics, history_parts& data, link_parts& links);

    weft::area_holders area_holders;
};

} // namespace weft
