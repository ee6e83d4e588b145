#pragma once
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "replica/types/subscription.hpp"

#include <cstdint>
#include <string>
#include <vector>

// What replica::reset and the calls about void changes take and give: docs/situations.md, "dot_reused".
namespace weft {

// How replica::reset replaces the state.
struct reset_options {
    std::string from = {}; // the linked member whose history stays; a device may leave it empty
    bool dry_run = false;  // only says what would happen
    // Goes on though `reset_summary::lost_operations` is not 0. Otherwise that is refused.
    bool accept_loss = false;
    // A device lists its changes that the member lacks. With this it writes them again instead.
    bool write_again = false;
    // On a device: goes on though `reset_summary::lost_own_operations` is not 0. `accept_loss` does not
    // allow that.
    bool accept_own_loss = false;
};

// What a reset did, or would do, with the changes that the other member lacks.
struct reset_summary {
    // A replica id whose operations after `last_valid` are void.
    struct void_id {
        replica_id id{};
        std::string member;
        std::uint64_t last_valid = 0; // op counter
    };
    std::vector<void_id> void_ids;   // that are forked, or build on a fork
    std::uint64_t kept = 0;          // valid changes, which are applied again as they are
    std::uint64_t written_again = 0; // void changes of this member
    // Void changes of other members, those whose fork point cannot be proved, and those that were refused.
    // A dry run does not know which will be refused.
    std::uint64_t listed = 0;
    // At least so many operations are lost unless a third member has them: those that are here only as state,
    // and on a device those of other replicas.
    std::uint64_t lost_operations = 0;
    std::string from = {}; // the member
    // On a device: how many of `lost_operations` are its own. They have left its log.
    std::uint64_t lost_own_operations = 0;
};

// A change that was not written again: of the wrong side of a fork, of a removed member, or one that a device
// has given up.
struct void_change {
    dot first; // as it was; the history that stays may have another operation under that dot
    hlc stamp;
    std::string member;
    std::string why; // for people
    std::vector<object_change> objects;
};

// What replica::settle_void does with a change: write it again, or take it off the list.
enum class void_action : std::uint8_t { retry, drop };

} // namespace weft
