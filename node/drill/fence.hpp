#pragma once
#include "node/config.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Keeps the `weft` commands of a drill away from the real cluster. They inherit it in their environment, so
// it also holds for those that a check's script starts.
struct drill_fence {
    std::string folder;  // of the copy
    std::string cluster; // the name of the real one
    // The directory in the copy for the name of a real member, and for its HTTP address.
    std::map<std::string, std::string> members = {};
    std::vector<std::string> lost_places = {}; // parts of addresses
    encryption_key key = {};                   // of all directories in the copy; from load_key

    [[nodiscard]] bool is_lost(const std::string& url) const;
    [[nodiscard]] std::string encode() const;
    // The file in which the last restore reports.
    [[nodiscard]] std::string restore_report_file() const { return folder + "/restored.json"; }
};

// Inside a drill, points the command at the copy. If the command must not run, it prints why, and gives the
// exit status.
[[nodiscard]] std::optional<int> confine_to_drill(command& asked);

} // namespace weft
