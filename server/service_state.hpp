#pragma once
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>

namespace weft {

// Notifies the service manager of the node's state. That is systemd, or whichever program started the node
// and set NOTIFY_SOCKET. Without that variable nothing is sent.
//
//   source  sd_notify(3), sd_watchdog_enabled(3)
class service_state {
public:
    // The first call reads the environment.
    [[nodiscard]] static const service_state& of_process();
    // Keeps the variables from the programs that this process starts. Call it before any thread starts.
    static void hide_from_children();

    // Sends lines such as "READY=1" and "STATUS=…". Never waits.
    void notify(const std::string& lines) const;
    // How often to send "WATCHDOG=1", with a margin; nothing if the service manager has no watchdog.
    [[nodiscard]] std::optional<std::chrono::milliseconds> watchdog() const { return watchdog_; }
    [[nodiscard]] bool is_enabled() const { return !socket_.empty(); }

private:
    service_state();

    std::string socket_;
    std::optional<std::chrono::milliseconds> watchdog_;
};

// Feeds the service manager's watchdog whenever `lives` answers true, until the thread is destroyed.
[[nodiscard]] std::jthread feed_watchdog(const service_state& service, std::function<bool()> lives);

// Notifies the service manager repeatedly that a start or a stop is still in progress, for as long as this
// object exists and `lives` answers true. The manager would otherwise kill the node once the unit's
// TimeoutStartSec, TimeoutStopSec or WatchdogSec is over.
class more_time {
public:
    // After `most` no more notifications are sent, whatever holds the node up.
    more_time(const service_state& service, std::function<bool()> lives,
              std::chrono::milliseconds most);

private:
    std::jthread reporter_;
};

} // namespace weft
