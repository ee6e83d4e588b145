#pragma once
#include "recovery/archive/rebuild.hpp"
#include "recovery/archive/revoked_tokens.hpp"

namespace weft {

class run_encoder;

// Removes the old members, their primary, their archives and the `revoked` access tokens and devices from
// the state. It also records which archive the state came from, because archiving there again would mix two
// histories.
void begin_new_cluster(run_encoder& run, const state_image& image, const repository_about& from,
                       const revoked_tokens& revoked);

} // namespace weft
