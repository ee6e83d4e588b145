#pragma once

namespace weft {

// Each later fork() calls `before`, and then `after` in both processes. False if there is no memory for that.
// It is in descriptors.cpp, with the rest that concerns fork().
bool call_around_fork(void (*before)(), void (*after)());

} // namespace weft
