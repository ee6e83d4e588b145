#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "replica/areas/area_frame.hpp"
#include "transport/link.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

class paced_line;

// Owns the channels inside the links of a member. A channel is a `link` between the two cores of one area, so
// the cores speak the whole protocol with each other, as those of the common area do. Loop thread only.
//
//   opening   either side may open a channel. If both do at the same time, that is one channel
//   closing   each side closes once. Until both have, the area gets no new channel on that link, and frames
//             that were on their way are dropped
//   order     on a link with pieces, areas take turns (piece_sender). On any other, all frames wait in one
//             queue, and go out while the link's own queue is short
class area_channels : public std::enable_shared_from_this<area_channels> {
public:
    struct listener {
        // Hands a frame to the member's link, and says how many bytes wait in that link.
        std::function<void(session_id, bytes)> send;
        std::function<std::size_t(session_id)> queued_bytes;
        // The peer opened a channel that is not open on this side. The listener accepts it by calling `open`;
        // otherwise it is refused.
        std::function<void(session_id, const area_standing&)> asked;
        // What this side says when it closes a channel of that area.
        std::function<channel_close(const std::string& area)> closing;
        // Both sides have closed.
        std::function<void(session_id, const channel_close& ours, const channel_close& theirs)>
            ended;
        // Null if that link has no pieces.
        std::function<paced_line*(session_id)> line = [](session_id) { return nullptr; };
    };
    area_channels(loop& run, listener callback) : run_(run), listener_(std::move(callback)) {}

    void add_link(session_id id, std::string url, link_timeouts timeouts = {});
    // Its channels learn that they are closed.
    void remove_link(session_id id);

    [[nodiscard]] bool has_link(session_id id) const { return links_.contains(id); }
    [[nodiscard]] std::size_t link_count() const { return links_.size(); }
    // Whether that area has a channel on that link, also one that is closing.
    [[nodiscard]] bool has(session_id id, const std::string& area) const;
    [[nodiscard]] std::size_t count(session_id id) const { return links_.at(id).channels.size(); }
    // The area must have no channel on that link.
    [[nodiscard]] std::unique_ptr<link> open(session_id id, const area_standing& of);

    // Frames of channels.
    void take(session_id id, const channel_open& frame);
    void take(session_id id, channel_data frame);
    void take(session_id id, const channel_close& frame);
    // Any other frame.
    void send(session_id id, const area_frame& what) { queue(id, what, nullptr); }

    // Hands waiting frames to the links that have room.
    void pump();
    void check_invariants() const;

private:
    struct channel;
    class channel_link;
    struct waiting_frame {
        bytes content;
        std::shared_ptr<channel> of; // for channel_data
        std::size_t counted_bytes = 0;
    };
    struct member_link {
        std::string url;
        link_timeouts timeouts;
        std::map<std::string, std::shared_ptr<channel>> channels;
        std::deque<waiting_frame> waiting;
    };

    [[nodiscard]] std::shared_ptr<channel> find(session_id id, const std::string& area) const;
    void queue(session_id id, const area_frame& what, std::shared_ptr<channel> of);
    void queue_data(paced_line& line, const std::shared_ptr<channel>& of,
                    std::vector<shared_bytes> body);
    void pump_soon();
    void close(channel& which);
    void pump(session_id id);

    loop& run_;
    listener listener_;
    std::map<session_id, member_link> links_;
    std::set<session_id> busy_;                     // the links with waiting frames
    std::vector<std::shared_ptr<channel>> drained_; // whose cores are yet to be notified
    bool pump_posted_ = false;
};

} // namespace weft
