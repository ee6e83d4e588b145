#pragma once

namespace weft {

// Returns to the system the unused memory that the allocator keeps for the calling thread. Without this,
// memory that a peak took stays with the process. Call it for each round from 0 to give_back_rounds - 1,
// about 100 ms apart.
//
//   cost    round 0: a visit to each page of the thread, some 5 ms for 1 GiB in use; the others less
inline constexpr unsigned give_back_rounds = 4;
void give_back_unused(unsigned round);
// The same in one call, which may leave more.
void give_back_unused_at_once();

} // namespace weft
