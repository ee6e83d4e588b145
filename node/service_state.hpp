#pragma once
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>

namespace weft {

// What systemd, or whoever else started the node and set NOTIFY_SOCKET, is told of it. Without that variable
// nothing is.
//   source  sd_notify(3), sd_watchdog_enabled(3)
class service_state {
public:
    service_state();

    // Lines such as "READY=1" and "STATUS=…". Never waits.
    void tell(const std::string& lines) const;
    // How often to send "WATCHDOG=1", with a margin; nothing if the service manager has no watchdog.
    [[nodiscard]] std::optional<std::chrono::milliseconds> watchdog() const { return watchdog_; }
    [[nodiscard]] bool is_heard() const { return !socket_.empty(); }

private:
    std::string socket_;
    std::optional<std::chrono::milliseconds> watchdog_;
};

// Tells the service manager again and again that a start or a stop is still under way, for as long as this
// object exists and `lives` answers true. The manager would otherwise kill the node once the unit's
// TimeoutStartSec, TimeoutStopSec or WatchdogSec is over.
class more_time {
public:
    // After `most` the manager is told nothing more, whatever holds the node up.
    more_time(const service_state& service, std::function<bool()> lives,
              std::chrono::milliseconds most);

private:
    std::jthread reporter_;
};

} // namespace weft
