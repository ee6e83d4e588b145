#pragma once

namespace weft {

// What this thread calls before it sleeps for the loop or the disk; null for nothing. An interpreter gives up
// its own lock there.
inline thread_local void (*before_wait)() = nullptr;

inline void announce_wait() {
    if (before_wait != nullptr) before_wait();
}

} // namespace weft
