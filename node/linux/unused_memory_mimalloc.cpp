// For programs that allocate with mimalloc.
#include "node/unused_memory.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <mimalloc.h>
#include <vector>
#ifdef __linux__
#include <sys/prctl.h>
#endif

namespace weft {

#if MI_MALLOC_VERSION >= 210

void give_back_unused(unsigned round) {
    if (round == 0) mi_collect(true);
}

#else

// Version 2.0 keeps its memory in segments, each of which belongs to one thread. Memory that was freed in a
// segment goes back to the system only when more is freed there, at least 50 ms later (see large_pages.cpp).
// After a peak that does not happen. So each round allocates blocks, at least one in each segment, and the
// next round frees them. Large blocks reach the large gaps, but keep some gaps from going back. The smaller
// blocks of later rounds reach those.
namespace {

using segment = std::uintptr_t;
constexpr unsigned segment_bits = 25;
constexpr std::size_t segments_max = 4'096;
constexpr std::size_t blocks_max = 4'096;
constexpr std::array<std::size_t, give_back_rounds - 1> block_bytes = {
    std::size_t{8} << 20U, std::size_t{1} << 20U, std::size_t{160} << 10U};

segment segment_of(const void* at) { return reinterpret_cast<std::uintptr_t>(at) >> segment_bits; }

// Adds the area's segment to a sorted list. A visit of the heap may not allocate, so the caller reserves the
// list's room first.
bool note_segment(const mi_heap_t* /*heap*/, const mi_heap_area_t* area, void* /*block*/,
                  std::size_t /*size*/, void* into) {
    auto& all = *static_cast<std::vector<segment>*>(into);
    segment one = segment_of(area->blocks);
    auto place = std::lower_bound(all.begin(), all.end(), one);
    if ((place == all.end() || *place != one) && all.size() < segments_max) all.insert(place, one);
    return true;
}

// Allocating a block writes to its first bytes. With large pages that would take more memory than is given
// back.
void allow_large_pages(bool allowed) {
#ifdef PR_SET_THP_DISABLE
    (void)::prctl(PR_SET_THP_DISABLE, allowed ? 0 : 1, 0, 0, 0);
#else
    (void)allowed;
#endif
}

class held_blocks {
public:
    held_blocks() = default;
    held_blocks(const held_blocks&) = delete;
    held_blocks& operator=(const held_blocks&) = delete;
    ~held_blocks() { free(); }

    void free() {
        for (void* each : all_) mi_free(each);
        all_.clear();
    }
    // Allocates blocks until each segment of this thread has one. It stops early when a block lies in none of
    // these segments, because then they have no room for another.
    void take(std::size_t size) {
        std::vector<segment> without;
        without.reserve(segments_max);
        all_.reserve(blocks_max);
        mi_heap_visit_blocks(mi_heap_get_default(), false, note_segment, &without);
        std::vector<segment> known = without;
        allow_large_pages(false);
        while (!without.empty() && all_.size() < blocks_max) {
            void* block = mi_malloc(size);
            if (block == nullptr) break;
            all_.push_back(block);
            segment where = segment_of(block);
            if (!std::binary_search(known.begin(), known.end(), where)) break;
            std::erase(without, where);
        }
        allow_large_pages(true);
    }

private:
    std::vector<void*> all_;
};

} // namespace

void give_back_unused(unsigned round) {
    thread_local held_blocks held;
    held.free();
    if (round == 0) mi_collect(true);
    if (round < block_bytes.size()) held.take(block_bytes[round]);
}

#endif

void give_back_unused_at_once() { mi_collect(true); }

} // namespace weft
