#pragma once
#include "replica/step/event.hpp"
#include "replica/types/engine_options.hpp"
#include "transport/link.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

namespace weft {

class core;
class inner_link;
class paced_line;
class packed_link;
class usage_meter;
struct link_usage;
struct line_context;
struct line_gauge;

// Owns the links of a replica, by session. Sends on them, and reports their traffic to the core. A member's
// link gets a paced_line if the peer's Hello announces pieces. Loop thread only.
class connections {
public:
    // Is notified of what happens on links, as long as `owner` lives. `happened` may close every link.
    struct listener {
        std::weak_ptr<void> owner;
        std::function<void(decltype(event::what))> happened;
        std::function<void(session_id)> drained; // that link has sent all that it had
    };

    explicit connections(std::size_t buffer_bytes_max);
    ~connections();

    void set_listener(listener callback) { listener_ = std::move(callback); }
    void use_pieces(const env& environment, const engine_options& options);
    // Instead, for the links of devices with a member: their bytes are not counted by name.
    void use_pieces_for_devices(const env& environment);
    // Keeps a link, which delivers nothing before `start`.
    [[nodiscard]] session_id add(std::unique_ptr<link> fresh, bool of_device = false);
    // The links that carry a detour pack, pace and count it.
    [[nodiscard]] session_id add_detour(std::unique_ptr<link> fresh);
    [[nodiscard]] bool is_of_device(session_id id) const;
    void start(session_id id); // does nothing if it was closed meanwhile
    // Does nothing if the session is gone.
    void send(session_id id, const message& what);
    // The bytes that wait in the session's link; 0 if the link is gone.
    [[nodiscard]] std::size_t queued_bytes(session_id id) const;
    // Null if the link has no pieces, or is gone.
    [[nodiscard]] paced_line* line(session_id id) const;
    // The same, from any thread.
    [[nodiscard]] std::shared_ptr<const line_gauge> gauge(session_id id) const;
    // Null in an area, or if the link is gone.
    [[nodiscard]] packed_link* packer(session_id id) const;
    [[nodiscard]] std::vector<link_usage> usage() const; // from any thread
    // `instead` goes out in the place of what is queued.
    void close(session_id id, const std::optional<notice_message>& instead = {});
    void close_all();
    [[nodiscard]] bool empty() const { return links_.empty(); }

    // Reports to the core what was sent, taken and heard since the last report.
    void report_to(core& decisions, instant now);
    // In its place, for an owner that has no core: the links on which a part of a frame came.
    [[nodiscard]] std::vector<session_id> take_heard(instant now);
    // Of the lines and their pieces.
    void check_invariants() const;

private:
    struct open_link {
        std::unique_ptr<link> wire;
        inner_link* channel = nullptr; // `wire`, in an area
        bool of_device = false;
        std::shared_ptr<paced_line> own_line = {};
        packed_link* packer = nullptr; // `wire`, in the common area
        std::string member = {};       // as its Hello says

        [[nodiscard]] paced_line* line() const;
        [[nodiscard]] std::size_t queued_bytes() const;
    };
    struct sent {
        std::size_t bytes = 0;
        bool owed = false; // runs or chunks of a state are among these bytes
        std::size_t heartbeat_bytes = 0;
    };

    void on_frame(session_id id, bytes body);
    void on_drained(session_id id);
    void begin_line(session_id id, open_link& over);
    void refuse(session_id id, const error& why);
    void send_frame(session_id id, open_link& over, const message& what);
    void check_queues(); // if enough was queued since the last time
    void count_usage(const open_link& of);
    bool remove(session_id id);

    std::size_t buffer_bytes_max_;
    listener listener_;
    std::string area_;
    std::unique_ptr<line_context> lines_; // only in the common area
    std::unique_ptr<usage_meter> meter_;  // the same
    std::map<session_id, open_link> links_;
    std::uint32_t next_session_ = 1;
    std::map<session_id, sent> sent_;
    std::size_t queued_since_check_ = 0; // bytes, since the queues of all links were checked
    instant next_count_;                 // when to count what links have taken
    instant next_line_poll_;
    std::map<session_id, std::size_t> heard_; // parts of frames came: the bytes of those in pieces
    std::set<session_id> drained_;            // sessions whose links have sent all
    mutable std::mutex gauges_mutex_;
    std::map<session_id, std::shared_ptr<const line_gauge>> gauges_;
};

} // namespace weft
