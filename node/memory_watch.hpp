#pragma once
#include "replica/api/replica.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

namespace weft {

// Makes a node return the memory that a peak took, such as many watchers, an import or a state transfer.
// Allocators keep freed memory for later requests, and a quiet node makes none.
//
//   cost    a check takes microseconds. Returning memory takes some milliseconds of each thread for 1 GiB in
//           use. It only happens while much is unused, and seldom where it does not help
class memory_watch {
public:
    // `server` runs a task soon on each of its threads.
    memory_watch(replica& node, std::function<void(const std::function<void()>&)> server);

    // Checks whether much memory is unused, and takes the next step. Returns the time until the next call,
    // which must come from the same thread.
    [[nodiscard]] std::chrono::milliseconds poll();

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
    unsigned round_;     // the next round of returning memory; give_back_rounds if none is due
    unsigned polls_ = 0; // consecutive checks that found much unused memory
    unsigned patience_;  // memory is returned after this many checks
    std::uint64_t unused_before_ = 0; // when memory was last returned
};

} // namespace weft
