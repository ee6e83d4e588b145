#pragma once
#include <filesystem>
#include <string>

namespace weft {

// A directory as its absolute path, without links and with a slash at its end. Other URLs stay as they are.
[[nodiscard]] inline std::string whole_url(const std::string& url) {
    if (url.empty() || url.find("://") != url.npos) return url;
    std::error_code failure;
    auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(url), failure);
    return failure ? url : (path / "").string();
}

} // namespace weft
