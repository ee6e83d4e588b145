#pragma once
#include "base/env.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <map>
#include <optional>
#include <utility>

namespace weft {

// The memory for frames that arrive in pieces, over all links of a member. It keeps the pieces that a broken
// link leaves, for the next link that brings the same frame. Loop thread only.
//
// A frame counts with its whole size from its beginning, so each frame that was admitted can end. Frames
// whose senders ask first get half of the budget, and wait when that is used. Those on a fast line end
// soon, and get a quarter more.
class piece_store {
public:
    explicit piece_store(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // Reserves room for a frame; nothing if there is none now. If the sender asks, the buffer has what was
    // kept of the frame.
    [[nodiscard]] std::optional<bytes> admit(const frame_begin& what, instant now,
                                             bool is_fast = false);
    // One of these ends each admitted frame. `keep` takes what came of it.
    void release(const frame_name& name);
    void keep(const frame_name& name, bytes content, instant now);

    void drop_expired(instant now);
    // Whether a frame on a slow line found no room since the last call.
    [[nodiscard]] bool take_was_full() { return std::exchange(was_full_, false); }
    [[nodiscard]] std::size_t reserved_bytes() const { return reserved_; }
    // `admitted_bytes` are those of the frames that are open on all links.
    void check_invariants(std::size_t admitted_bytes) const;

private:
    struct kept_frame {
        bytes content;
        instant since;
    };

    bool drop_oldest(instant not_after);
    void drop(const frame_name& name);

    std::size_t bytes_max_;
    std::size_t reserved_ = 0;
    bool was_full_ = false;
    std::map<frame_name, kept_frame> kept_;
};

} // namespace weft
