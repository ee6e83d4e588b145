#pragma once
#include "json/values.hpp"
#include "replica/api/verification.hpp"
#include "replica/types/status.hpp"
#include "replica/types/subscription.hpp"

#include <functional>
#include <string>

// A replica's status and its changes as JSON, for the HTTP interface. docs/http.md describes it.
namespace weft {

[[nodiscard]] boost::json::object json_of(const snapshot_info& snapshot);
[[nodiscard]] boost::json::object json_of(const compaction_report& report);
[[nodiscard]] boost::json::object json_of(const replica_status& status);
[[nodiscard]] boost::json::object json_of(const area_status& area);
[[nodiscard]] boost::json::object json_of(const peer_verification& one);
[[nodiscard]] boost::json::object json_of(const verification& found);

// The lines for the change from its object `at` on; advances `at`. Each key gets one line with its newline,
// or several if one would be long. Gives at least one line, and stops once there are
// limits::watch_slice_bytes. `whole` gives {"now"} or {"error"} for an object that holds several values.
// It also takes the place of a delta that the watcher has got already, if `is_known` says so.
[[nodiscard]] std::string
watch_lines(const change_event& change, std::size_t& at,
            const std::function<boost::json::object(const object_change&)>& whole,
            const std::function<bool(const object_change&)>& is_known = {});
// Whether the entry's line has the result of `whole`.
[[nodiscard]] bool reads_whole(const object_change& one);

} // namespace weft
