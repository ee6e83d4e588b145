#pragma once
#include "node/config.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>

namespace weft {

// Where the copies and the last report lie: beside the node's directory.
[[nodiscard]] std::string drills_folder(const std::string& dir);
// Prints and saves the report of a drill. Gives the exit status.
[[nodiscard]] int publish_drill(const dr_command& args, const boost::json::object& report);
// Nothing if there was no drill.
[[nodiscard]] std::optional<boost::json::object> last_drill(const std::string& dir);

} // namespace weft
