#pragma once
#include <filesystem>
#include <string>
#include <system_error>

namespace weft {

// A path for messages. A relative path is followed by the current folder, so that the reader of a log, or
// somebody who typed the command in the wrong folder, knows where to look.
[[nodiscard]] inline std::string path_text(const std::string& path) {
    std::error_code gone;
    std::string folder = std::filesystem::current_path(gone).string();
    return path.starts_with('/') || folder.empty() ? path : path + " in " + folder;
}

} // namespace weft
