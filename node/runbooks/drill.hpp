#pragma once
#include "node/config.hpp"

#include <boost/json.hpp>

#include <cstddef>
#include <optional>
#include <string>

namespace weft {

// Runs a drill: makes a copy of the data, kills one region of the copy, works through a runbook there, and
// measures. The copy's members live in this process as a cluster of their own. They link only with each
// other, so they cannot reach the real cluster. Gives the exit status.
[[nodiscard]] int run_drill(const dr_command& args, const std::string& text);

// The report of the last drill, which lies beside the node's directory; nothing if there was no drill.
[[nodiscard]] std::optional<boost::json::object> last_drill(const std::string& dir);
// Removes copies that were kept, or that an interrupted drill left. Gives how many.
[[nodiscard]] result<std::size_t> clean_drills(const std::string& dir);

} // namespace weft
