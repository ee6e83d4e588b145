#pragma once
#include "base/system/paths.hpp"

#include <string>

namespace weft {

// A directory as its absolute path, without links and with a slash at its end. Other URLs stay as they are.
[[nodiscard]] inline std::string whole_url(const std::string& url) {
    if (url.empty() || url.find("://") != url.npos) return url;
    const std::string path = canonical_path(url);
    return path.empty() ? url : path_from(path, "");
}

} // namespace weft
