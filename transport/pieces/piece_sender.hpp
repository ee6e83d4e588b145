#pragma once
#include "transport/pieces/piece_frame.hpp"

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// A frame that takes its turn on a link.
struct queued_frame {
    enum class kind : std::uint8_t {
        control, // stays in order with all other control frames, and may pass data
        data,    // stays in order within its area, and behind earlier control frames
        end,     // as data, but it is not dropped with the area's data
        bulk,    // stays in order with all other bulk frames, and gives way to all the rest
    };
    std::vector<shared_bytes> body;
    kind what = kind::control;
    std::string area = {};
    // Called when it has left the queue. It must not call the link.
    std::function<void()> left = {};
};

// Holds the frames that wait for one link, decides whose turn it is, and cuts large frames into pieces.
//
// Each area has a lane, and the control frames have one. Lanes of one tier get equal shares of the bytes.
// While all tiers have something to send, areas with priority, control frames, other areas and bulk frames
// share the line as 256 : 64 : 16 : 1. So nothing waits for ever.
class piece_sender {
public:
    void add(queued_frame frame);
    // The next frame for the link: a whole one, the beginning of one, or a piece. Empty if none may go.
    [[nodiscard]] std::vector<shared_bytes> next(std::size_t piece_bytes, std::size_t window_bytes);
    [[nodiscard]] result<void> take(const frame_grant& grant);
    // Drops the data of an area. The receiver must be told if a frame had begun.
    [[nodiscard]] std::optional<frame_cancel> drop_data(const std::string& area);
    void prefer(const std::string& area);

    [[nodiscard]] bool empty() const { return waiting_bytes_ == 0; }
    [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }
    [[nodiscard]] std::size_t waiting_bytes(const std::string& area) const;
    void check_invariants() const;

private:
    enum tier_index : std::uint8_t { preferred, control, ordinary, background };
    struct entry {
        queued_frame frame;
        std::size_t size = 0;
        std::uint64_t after = 0; // so many control frames leave before it
    };
    struct lane {
        std::deque<entry> frames;
        std::size_t waiting_bytes = 0;
        // Of the first frame, once it is to go in pieces.
        std::optional<frame_name> name;
        enum class phase : std::uint8_t { unbegun, asked, granted, unasked } at = phase::unbegun;
        std::size_t offset = 0;
    };
    // Fair queueing in virtual time, which is counted in bytes.
    struct tier {
        std::uint64_t cost = 1; // of a byte
        std::uint64_t turn = 0; // the tier with the lowest sends next
        std::uint64_t clock = 0;
        std::multimap<std::uint64_t, lane*> lanes = {}; // by when their next piece would end
    };

    void schedule(tier& in, lane& which, std::uint64_t not_before);
    [[nodiscard]] std::vector<shared_bytes> next_in(tier& from, std::size_t window_bytes);
    [[nodiscard]] std::vector<shared_bytes> next_of(lane& from, bool is_ordinary,
                                                    std::size_t window_bytes);
    [[nodiscard]] frame_begin begin(lane& from, std::size_t window_bytes);
    void advance(lane& which, std::size_t size);
    void close_frame(lane& which);

    std::array<tier, 4> tiers_{{{.cost = 1}, {.cost = 4}, {.cost = 16}, {.cost = 256}}};
    std::uint64_t turn_ = 0; // of the tier that sent last
    lane control_;
    std::map<std::string, lane> areas_; // that have frames
    std::set<std::string> preferred_;
    std::set<std::string> resumed_;       // areas for which the receiver was asked what it has kept
    std::map<std::uint32_t, lane*> open_; // by the id of their first frame
    std::size_t unasked_bytes_ = 0;       // of open frames
    std::size_t waiting_bytes_ = 0;
    std::size_t piece_bytes_ = 0;
    std::uint64_t controls_added_ = 0;
};

[[nodiscard]] std::size_t size_of_parts(std::span<const shared_bytes> parts);

} // namespace weft
