#pragma once
#include "recovery/replay.hpp"

namespace weft {

class area_paging;
class area_set;

// Gives `options` the block store of their area, if they have a budget. The directory must be locked.
void open_blocks(env& environment, engine_options& options);

// As replay_directory, but from the checkpoint if that fits the snapshots and the log. Otherwise it builds
// the blocks anew, or erases them if there is no budget. If it fails, the old blocks stay, because they may
// be the only good copy.
[[nodiscard]] result<replayed_state> replay_with_blocks(env& environment,
                                                        std::span<const snapshot_info> kept,
                                                        const engine_options& options,
                                                        const std::optional<identity>& known);

// For the driver of that area, after the replay. Null without a budget.
[[nodiscard]] std::unique_ptr<area_paging> make_paging(const engine_options& options);

// After a start without a budget, because nothing keeps blocks current then. An area that does not open keeps
// its blocks.
void erase_blocks_of_areas(env& member, area_set& areas);

// For a repair: the state of the area's checkpoint, if it is intact, fits, and has more than `rescued`. The
// state depends on no file of the member. `snapshot` is the newest one, and `heads_at` gives the last runs
// before a log index.
[[nodiscard]] result<std::optional<state_image>>
salvage_checkpoint(disk& member, const engine_options& options,
                   const std::optional<identity>& known, const version_vector& rescued,
                   const image_header& snapshot,
                   const std::function<result<log_heads>(log_index)>& heads_at);

} // namespace weft
