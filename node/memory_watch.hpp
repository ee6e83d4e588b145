#pragma once
#include "replica/api/replica.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

namespace weft {

// Has a node give back what a peak took, such as many watchers, an import or a state transfer. Allocators
// keep freed memory for whoever asks next, and a node that became quiet asks for none.
//
//   cost    a look: microseconds. Giving back takes some milliseconds of each thread for 1 GiB in use. It
//           only happens while much is unused, and seldom where it does not help
class memory_watch {
public:
    // `server` runs a task soon on each of its threads.
    memory_watch(replica& node, std::function<void(const std::function<void()>&)> server);

    // Looks whether much is unused, and takes the next step. Says when to call it again, on the same thread.
    [[nodiscard]] std::chrono::milliseconds look();

private:
    struct answer {
        std::atomic<std::uint64_t> state_bytes = 0;
        std::atomic<bool> awaited = false;
    };
    void ask_for_state_bytes() const;
    [[nodiscard]] std::uint64_t unused_bytes() const;
    void give_back() const;

    replica& node_;
    std::function<void(const std::function<void()>&)> server_;
    std::shared_ptr<answer> answer_ = std::make_shared<answer>();
    unsigned round_;     // of giving back, that comes next; give_back_rounds if none does
    unsigned looks_ = 0; // in a row that found much unused
    unsigned patience_;  // after so many it is given back
    std::uint64_t unused_before_ = 0; // when it was given back last
};

} // namespace weft
