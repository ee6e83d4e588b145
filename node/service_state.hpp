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
    // How often it wants to hear "WATCHDOG=1", with some room; nothing if it does not.
    [[nodiscard]] std::optional<std::chrono::milliseconds> watchdog() const { return watchdog_; }
    [[nodiscard]] bool is_heard() const { return !socket_.empty(); }

private:
    std::string socket_;
    std::optional<std::chrono::milliseconds> watchdog_;
};

// While this lives, and the node does, the service manager hears that the start or the stop goes on. It would
// kill the node otherwise, once the unit's TimeoutStartSec, TimeoutStopSec or WatchdogSec is over.
class more_time {
public:
    //   most    after this time it is told nothing more, whatever hinders the node
    more_time(const service_state& service, std::function<bool()> lives,
              std::chrono::milliseconds most);

private:
    std::jthread reporter_;
};

} // namespace weft
