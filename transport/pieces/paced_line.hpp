#pragma once
#include "base/env.hpp"
#include "transport/link.hpp"
#include "transport/pieces/piece_receiver.hpp"
#include "transport/pieces/piece_sender.hpp"
#include "transport/pieces/send_window.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <set>

namespace weft {

// What all lines of a member share. It outlives them.
struct line_context {
    time_source& time;
    loop& run;
    piece_store store;
    std::uint64_t rate_bytes_per_s = 0; // 0: no cap
    std::vector<std::string> first_areas = {};
};

// May be read from any thread.
struct line_gauge {
    std::atomic<std::uint64_t> waiting_bytes = 0; // in the line's queue, or under way
    std::atomic<double> delivered_bytes_per_s = 0;
};

// One end of a link whose two members have agreed on pieces. It hands the link only as much as the line
// carries soon, so that an urgent frame never waits long: docs/lines.md. Loop thread only.
class paced_line {
public:
    // `wire` outlives this. `on_sent` gets the size of each frame that is handed to it, with its header.
    paced_line(link& wire, line_context& context, std::function<void(std::size_t)> on_sent);

    // Sends a frame at once and whole, before all that wait.
    void send_urgent(bytes body);
    void send(queued_frame frame);
    // The peer would not read what waits of that area.
    void drop_data(const std::string& area);
    // Tells the peer this member's rate, and whether that area goes first. The peer must hold the area.
    void state_settings(const std::string& area);
    // Sends what may go now. Call it when the link has drained.
    void pump();
    // The link closes: it gets one more window of what waits.
    void flush();

    // Takes a body for which is_piece_frame holds, and gives the frame that it completes. After an error the
    // link must be closed.
    [[nodiscard]] result<std::optional<shared_bytes>> take(byte_view body);

    // A frame of at most this size goes whole.
    [[nodiscard]] std::size_t piece_bytes() const;
    [[nodiscard]] std::size_t waiting_bytes(const std::string& area) const {
        return sender_.waiting_bytes(area);
    }
    // So much of the link's own queue may be frames that took their turn.
    [[nodiscard]] std::size_t queued_data_bytes_max() const { return window_.under_way_bytes(); }
    // What the peer's newest probe says of its direction.
    [[nodiscard]] bool is_fast_for_peer() const { return is_fast_for_peer_; }
    // When the peer last confirmed data, and when it last showed that more data waits there.
    [[nodiscard]] std::optional<instant> confirmed_at() const { return confirmed_at_; }
    [[nodiscard]] std::optional<instant> peer_backlog_at() const { return peer_backlog_at_; }
    [[nodiscard]] std::shared_ptr<const line_gauge> gauge() const { return gauge_; }
    // Returns what piece_receiver::check_invariants does.
    [[nodiscard]] std::size_t check_invariants() const {
        sender_.check_invariants();
        window_.check_invariants();
        return receiver_.check_invariants();
    }

private:
    [[nodiscard]] result<std::optional<shared_bytes>> take(const piece_frame& frame, instant now);
    [[nodiscard]] bool may_send(instant now);
    void write(std::vector<shared_bytes> body, instant now);
    void pace(std::size_t size, instant now);
    void probe(instant now);
    void plan_pump(instant now);

    link& wire_;
    line_context& context_;
    std::function<void(std::size_t)> on_sent_;
    piece_sender sender_;
    piece_receiver receiver_;
    send_window window_;
    std::unique_ptr<timer> timer_;
    std::shared_ptr<line_gauge> gauge_ = std::make_shared<line_gauge>();

    std::uint64_t rate_bytes_per_s_; // the lower one of both ends
    instant paced_until_;
    std::size_t urgent_bytes_ = 0; // that were not counted against the rate yet
    bool stated_rate_ = false;
    std::set<std::string> unstated_first_;
    instant probed_at_;
    bool is_fast_for_peer_ = false;
    std::optional<instant> confirmed_at_;
    std::optional<instant> peer_backlog_at_;
};

// A link inside another one: the channel of an area.
class inner_link : public link {
public:
    // As `send_parts`, for runs and states. Other frames may pass them.
    virtual void send_data(std::vector<shared_bytes> body) = 0;
    // The line that carries it; null if that link has no pieces, or has ended.
    [[nodiscard]] virtual paced_line* carrier() const = 0;
};

} // namespace weft
