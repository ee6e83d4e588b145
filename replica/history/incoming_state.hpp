#pragma once
#include "base/env.hpp"
#include "replica/storage/transfer_store.hpp"
#include "replica/types/status.hpp"

#include <optional>
#include <set>
#include <string>

namespace weft {

// A peer's state on its way here: the receiving side of a state transfer. state_transfer.hpp says how it
// goes.
struct incoming_state {
    transfer_phase at = transfer_phase::receiving;
    transfer_ref what;              // its size is 0 until the first bytes came
    std::string peer;               // its name
    std::optional<session_id> from; // the link that it comes over, or came over last
    bool of_earlier_life = false;   // some bytes came to an earlier process, and may be damaged
    bool replaces = false;          // it is not joined with ours: state_transfer::fetch_instead
    std::uint64_t staged = 0;       // bytes that came
    std::uint64_t asked = 0;        // the peer was asked for the bytes before this one
    instant moved;                  // when bytes last came
    bool is_difference = false;
    bool replaces_log = false; // so the peer has compared our newest hashes with its log
    std::shared_ptr<state_difference> difference; // until it is being joined

    // Once the two states are joined: `joined` replaces our state when it has caught up with our log.
    joined_state joined;
    job_pager pager;        // of `joined`
    version_vector written; // the part of `joined` that is in its snapshot
    log_index next{};       // the run of our log that `joined` takes next
    bool reading = false;   // a read_log for that is under way
    // Many changed keys are screened in slices, so that the last step looks only at the suspects.
    std::optional<std::string> screened_upto;
    std::set<std::string, std::less<>> suspects; // they may have lost writes, or were written since
};

} // namespace weft
