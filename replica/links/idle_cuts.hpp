#pragma once
#include "replica/links/peer_entry.hpp"
#include "replica/links/session.hpp"
#include "replica/step/step_context.hpp"

namespace weft {

// A proxy closes a connection that is idle for too long, and a NAT forgets it. Each new link costs far more
// than a keep-alive. So if two quiet links in a row end after the same silence, the next links with that peer
// get their keep-alives sooner. Only the side that dialed decides, because it sends the pings.
void note_idle_cut(peer_entry& peer, const session& ended, const error& why, step_context& step);

} // namespace weft
