#pragma once
#include "base/env.hpp"

#include <atomic>
#include <optional>
#include <string_view>

namespace weft {

// Which events a node logs, and whether as text or as JSON.
struct log_settings {
    severity least = severity::info;
    bool json = false;

    bool operator==(const log_settings&) const = default;
};
[[nodiscard]] std::optional<severity> parse_severity(std::string_view name);

// Events on standard error, one line each. Any thread; the settings may change meanwhile.
//
//   text   2026-12-20T11:00:00.000Z warning peer.unreachable tcp://oslo:7411: Connection refused; …
//   json   {"time":"2026-12-20T11:00:00.000Z","level":"warning","event":"peer.unreachable","text":"…"}
class event_log {
public:
    explicit event_log(log_settings how) : how_(how) {}
    void set(log_settings how) { how_ = how; }
    void operator()(const log_event& event) const;

private:
    std::atomic<log_settings> how_;
};

} // namespace weft
