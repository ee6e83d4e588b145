#include "server/service_state.hpp"

#include "base/system/process.hpp"
#include "base/system/sockets.hpp"
#include "base/system/threads.hpp"

#include <algorithm>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <stop_token>

namespace weft {
namespace {

// False if `end` is requested meanwhile.
bool sleeps_for(std::chrono::milliseconds pause, const std::stop_token& end) {
    std::mutex lock;
    std::condition_variable_any wake;
    std::unique_lock hold(lock);
    wake.wait_for(hold, end, pause, [] { return false; });
    return !end.stop_requested();
}

} // namespace

const service_state& service_state::of_process() {
    static const service_state* const only =
        new service_state; // servers may outlive static objects
    return *only;
}

void service_state::hide_from_children() {
    (void)of_process();
    for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"})
        set_environment_variable(name, std::nullopt);
}

service_state::service_state() : socket_(environment_variable("NOTIFY_SOCKET").value_or("")) {
    std::string period_us = environment_variable("WATCHDOG_USEC").value_or("");
    std::string whose = environment_variable("WATCHDOG_PID").value_or("");
    bool ours = whose.empty() || whose == std::to_string(process_id());
    long us = std::strtol(period_us.c_str(), nullptr, 10);
    if (ours && us > 0) watchdog_ = std::chrono::milliseconds(std::max(us / 3'000, 1L));
}

void service_state::notify(const std::string& lines) const { send_local_datagram(socket_, lines); }

std::jthread feed_watchdog(const service_state& service, std::function<bool()> lives) {
    const auto period = service.watchdog();
    if (!period) return {};
    return start_thread<std::jthread>(
        [&service, period = *period, lives = std::move(lives)](const std::stop_token& end) {
            while (sleeps_for(period, end)) {
                if (lives()) service.notify("WATCHDOG=1");
            }
        });
}

more_time::more_time(const service_state& service, std::function<bool()> lives,
                     std::chrono::milliseconds most) {
    if (!service.is_enabled()) return;
    constexpr std::chrono::milliseconds usual(5'000);
    constexpr std::chrono::microseconds more = 6 * usual;
    std::string lines = "EXTEND_TIMEOUT_USEC=" + std::to_string(more.count()) + "\nWATCHDOG=1";
    auto pause = std::min(usual, service.watchdog().value_or(usual));
    service.notify(lines);
    reporter_ = start_thread<std::jthread>([&service, lives = std::move(lives), most, pause,
                                            lines = std::move(lines)](const std::stop_token& end) {
        auto until = std::chrono::steady_clock::now() + most;
        while (sleeps_for(pause, end) && std::chrono::steady_clock::now() < until && lives())
            service.notify(lines);
    });
}

} // namespace weft
