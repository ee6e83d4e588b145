// For programs that allocate with the C library.
#include "node/unused_memory.hpp"

#include "base/system/machine.hpp"

#include <mutex>

namespace weft {

void give_back_unused(unsigned round) {
    static std::mutex giving; // one thread does it for all
    std::unique_lock alone(giving, std::try_to_lock);
    if (round == 0 && alone) give_back_freed_memory();
}

void give_back_unused_at_once() { give_back_unused(0); }

} // namespace weft
