#pragma once
#include "replica/afresh/void_runs.hpp"
#include "replica/state/heal_obstacle.hpp"
#include "replica/types/engine_options.hpp"

#include <optional>
#include <string>

// The rules by which a device may reset an area unasked: docs/devices.md, "After a restore".
namespace weft {

class core;
struct state_image;

struct heal_refusal {
    heal_obstacle why{};
    std::string detail = {}; // stays on the device
};

// What a reset has found so far.
struct heal_findings {
    const set_aside& all;
    const keyspace* given = nullptr; // the member's state, once it has come
    bool knows_all_holders = false;  // as in fork_message
    bool is_forked = false;          // the link has shown two histories
    // Whether lost operations are here only as state.
    bool has_own_state = false;
    bool has_other_state = false;
    std::uint64_t accepted_loss_ms = 0; // as in device_terms
    std::uint64_t now_ms = 0;
    version_vector at_writers =
        {}; // lost changes of other devices, which are linked and will write them again
};
// Refuses if something could be lost, or count twice.
[[nodiscard]] std::optional<heal_refusal> check_healing(const heal_findings& found);

// Writes the own changes again on a copy of `given`, as `who`. Refuses if one of them would stay listed.
[[nodiscard]] std::optional<heal_refusal> rehearse_healing(const core& device,
                                                           const state_image& given,
                                                           const replica_identity& who,
                                                           set_aside all, std::uint64_t wall_ms);

} // namespace weft
