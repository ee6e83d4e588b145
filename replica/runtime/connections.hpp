#pragma once
#include "replica/event.hpp"
#include "transport/link.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace weft {

class core;

// Owns the links of a replica, by session. Sends on them, and reports their traffic to the core. Loop thread
// only.
class connections {
public:
    // Is notified of what happens on links, as long as `owner` lives. `happened` may close every link.
    struct listener {
        std::weak_ptr<void> owner;
        std::function<void(decltype(event::what))> happened;
        std::function<void()> drained; // a link has sent all that it had
    };

    explicit connections(std::size_t buffer_bytes_max) : buffer_bytes_max_(buffer_bytes_max) {}

    void set_listener(listener callback) { listener_ = std::move(callback); }
    // Keeps a link, which delivers nothing before `start`.
    [[nodiscard]] session_id add(std::unique_ptr<link> fresh);
    void start(session_id id); // does nothing if it was closed meanwhile
    // Does nothing if the session is gone.
    void send(session_id id, const message& what);
    // The bytes that wait in the session's link; 0 if the link is gone.
    [[nodiscard]] std::size_t queued_bytes(session_id id) const {
        auto found = links_.find(id);
        return found == links_.end() ? 0 : found->second->queued_bytes();
    }
    // `instead` goes out in the place of what is queued.
    void close(session_id id, const std::optional<notice_message>& instead = {});
    void close_all() { links_.clear(); }
    [[nodiscard]] bool empty() const { return links_.empty(); }

    // Reports to the core what was sent, taken and heard since the last report.
    void report_to(core& decisions, instant now);

private:
    void on_frame(session_id id, bytes body);
    void check_queues();

    struct sent {
        std::size_t bytes = 0;
        bool owed = false; // runs or chunks of a state are among these bytes
    };

    std::size_t buffer_bytes_max_;
    listener listener_;
    std::map<session_id, std::unique_ptr<link>> links_;
    std::uint32_t next_session_ = 1;
    std::map<session_id, sent> sent_;
    std::size_t queued_since_check_ = 0; // bytes, since the queues of all links were checked
    instant next_count_;                 // when to count what links have taken
    std::set<session_id> heard_;         // sessions that received a part of a frame
    std::set<session_id> drained_;       // sessions whose links have sent all
};

} // namespace weft
