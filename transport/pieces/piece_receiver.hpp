#pragma once
#include "transport/pieces/piece_store.hpp"

#include <map>
#include <optional>
#include <vector>

namespace weft {

// Puts the pieces that come over one link together. What is not whole at its end stays in the store.
//
//   errors   bad_message, over_limit: the link must be closed
class piece_receiver {
public:
    // `store` outlives this.
    explicit piece_receiver(piece_store& store) : store_(store) {}
    ~piece_receiver();
    piece_receiver(const piece_receiver&) = delete;
    piece_receiver& operator=(const piece_receiver&) = delete;

    [[nodiscard]] result<void> begin(const frame_begin& what, instant now);
    // Admits the frames that wait, as far as there is room now.
    [[nodiscard]] std::vector<frame_grant> grant(bool is_fast, instant now);
    // The frame, if this was its last piece and its hash is right.
    [[nodiscard]] result<std::optional<shared_bytes>> take(const frame_piece& piece, instant now);
    void cancel(std::uint32_t id);
    // The peer has sent something invalid, so none of its pieces is kept.
    void drop_all();
    // Returns the bytes that the store has reserved for this link.
    [[nodiscard]] std::size_t check_invariants() const;

private:
    struct open_frame {
        frame_name name;
        std::optional<bytes> content; // nothing while it waits for room
    };

    piece_store& store_;
    std::map<std::uint32_t, open_frame> open_;
    instant heard_at_;
};

} // namespace weft
