#include "replica/state/read_gate.hpp"

#include "replica/state/processor_pause.hpp"

#include <thread>

namespace weft {

std::size_t read_gate::number_of_thread() {
    static std::atomic<std::size_t> next{0};
    thread_local const std::size_t number = next.fetch_add(1, std::memory_order_relaxed);
    return number;
}

void read_gate::pause() { pause_processor(); }

// A reader stays for less than a microsecond, unless another thread has its processor. Then it gets this one.
void read_gate::wait_for(const counter& readers) {
    for (int poll = 0; readers.readers.load() != 0; ++poll) {
        if (poll < polls_max) {
            pause();
        } else {
            std::this_thread::yield();
        }
    }
}

} // namespace weft
