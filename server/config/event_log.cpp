#include "server/config/event_log.hpp"

#include "base/bytes.hpp"
#include "base/one_line.hpp"
#include "base/system/process.hpp"
#include "clock/hlc.hpp"

#include <boost/json.hpp>

#include <array>
#include <chrono>
#include <string>

namespace weft {
namespace {

constexpr std::array levels = {severity::debug, severity::info, severity::warning, severity::error};

} // namespace

std::optional<severity> parse_severity(std::string_view name) {
    for (severity level : levels) {
        if (to_string(level) == name) return level;
    }
    return std::nullopt;
}

void event_log::operator()(const log_event& event) const {
    log_settings how = how_;
    if (event.level < how.least) return;
    auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now().time_since_epoch());
    std::string stamp = to_string(hlc::at_ms(static_cast<std::uint64_t>(now.count())));
    stamp.resize(stamp.find('+'));
    if (how.json) {
        // Text from a peer or a file may be invalid UTF-8, which JSON cannot hold.
        std::string line = boost::json::serialize(
            boost::json::object{{"time", stamp},
                                {"level", to_string(event.level)},
                                {"event", event.what},
                                {"text", is_utf8(event.text) ? event.text : one_line(event.text)}});
        static const bool terminal = is_terminal(standard_error);
        offer_line(standard_error, terminal ? one_line(line) : line);
        return;
    }
    std::string line =
        stamp + " " + std::string(to_string(event.level)) + " " + event.what + " " + event.text;
    offer_line(standard_error, one_line(line));
}

} // namespace weft
