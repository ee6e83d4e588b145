#pragma once
#include "base/env.hpp"
#include "replica/state/keyspace.hpp"

namespace weft {

// Frees a state that nobody needs any more, a part in each task of the loop. Freeing a million objects at
// once would hold the loop for a tenth of a second. Call it on that loop, which must outlive the posted
// tasks.
void release_later(loop& event_loop, keyspace old);

} // namespace weft
