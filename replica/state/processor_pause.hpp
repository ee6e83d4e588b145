#pragma once

namespace weft {

// Tells the processor that this thread polls memory until another thread changes it.
inline void pause_processor() {
#if defined(__x86_64__) || defined(__i386__)
    __builtin_ia32_pause();
#elif defined(__aarch64__)
    asm volatile("isb"); // `yield` need not take any time, and callers count pauses
#endif
}

} // namespace weft
