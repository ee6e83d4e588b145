#pragma once
#include "recovery/replay.hpp"

namespace weft {

// Gives `options` the block store of their area. Without a budget it erases the blocks of earlier starts,
// because nothing would keep them current. The directory must be locked.
void open_blocks(env& environment, replica_options& options);

// As replay_directory, but from the checkpoint if that fits the snapshots and the log. Otherwise it builds
// the blocks anew.
[[nodiscard]] result<replayed_state> replay_with_blocks(env& environment,
                                                        std::span<const snapshot_info> kept,
                                                        const replica_options& options,
                                                        const std::optional<identity>& known);

} // namespace weft
