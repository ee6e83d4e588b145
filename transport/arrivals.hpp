#pragma once
#include "base/env.hpp"
#include "base/limits.hpp"

#include <atomic>
#include <optional>
#include <string>

namespace weft {

// Bounds the memory for frames that are not whole yet, over all links that share this object. At the bound,
// each link still reads small frames. One link alone, the favored one, still reads a large frame, until that
// is whole and makes room. The other links do not read until then, so their peers wait. Every frame has a
// time limit, and a frame that others wait for has less time. Loop thread only.
class arrivals {
public:
    // What one link holds of a frame that is not whole yet.
    struct part {
        std::size_t bytes = 0;
        std::size_t frame_bytes = 0; // the size of the whole frame
        instant begun; // when the frame began to arrive; waiting times are added to this
        std::optional<instant> waits_since;
    };

    // The bound for all links together. The default is their share of limits::buffer_bytes_max.
    void set_limit(std::size_t bytes_max) { bytes_max_ = bytes_max; }
    // How many links one listener accepts. The more there may be, the less each may hold at the bound.
    void set_links_max(std::size_t count) { links_max_ = count; }
    [[nodiscard]] std::size_t links_max() const { return links_max_; } // as it was set

    // How many bytes the link may read now, at most `wanted`.
    [[nodiscard]] std::size_t room(part& of, std::size_t wanted, instant now);
    // To be called after a read. The link now holds `bytes` of the next frame. `whole_ones`: the read
    // completed at least one frame.
    void arrived(part& of, std::size_t bytes, std::size_t frame_bytes, bool whole_ones,
                 instant now);
    void forget(part& of); // the link reads no more
    // Why the link is to be given up, if its frame is overdue.
    [[nodiscard]] std::optional<std::string> overdue(const part& of, instant now) const;

    [[nodiscard]] std::size_t bytes() const { return bytes_; } // from any thread

private:
    std::size_t bytes_max_ = limits::buffer_share(limits::buffer_bytes_max);
    std::size_t links_max_ = limits::peers_max;
    std::atomic<std::size_t> bytes_ = 0;
    const part* favored_ = nullptr;
    instant favored_since_;
};

} // namespace weft
