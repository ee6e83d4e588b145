#pragma once
#include <cstdint>
#include <functional>
#include <string>

namespace weft {

// Whether a linked peer and this replica have each other's changes.
struct peer_progress {
    std::string peer;
    bool has_all = false;  // it has confirmed everything that is here
    bool gave_all = false; // everything that it last reported is here

    bool operator==(const peer_progress&) const = default;
};
// The callback of replica::on_peer_progress.
using progress_callback = std::function<void(const peer_progress&)>;

// What somebody waits for: that the peer has everything that is here now, or that everything which it has now
// is here.
enum class peer_wait : std::uint8_t { until_it_has_all, until_it_gave_all };

} // namespace weft
