#pragma once
#include "replica/areas/held_area.hpp"
#include "replica/detours/member_detours.hpp"
#include "replica/types/peer_progress.hpp"

namespace weft {

// As replica::when_peer, for all named areas that both members hold. It goes on when the link with that peer
// comes or goes. Loop thread only.
void when_peer_in_areas(area_set& areas, member_detours& detours, const std::string& peer,
                        peer_wait what, instant until, area_answer done);

} // namespace weft
