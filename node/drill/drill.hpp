#pragma once
#include "node/config.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace weft {

// Runs a drill: copies the cluster, kills one region of the copy, works through a runbook there, and
// measures. Gives the exit status.
[[nodiscard]] int run_drill(const dr_command& args, const std::string& text);

// Removes copies that were kept, or that an interrupted drill left. Gives how many.
[[nodiscard]] result<std::size_t> clean_drills(const std::string& dir);

// The folders of the copies that `clean_drills` would remove.
[[nodiscard]] std::vector<std::string> left_by_drills(const std::string& dir);

} // namespace weft
