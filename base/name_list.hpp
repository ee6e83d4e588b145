#pragma once
#include "base/plain_text.hpp"

#include <algorithm>
#include <span>
#include <string>

namespace weft {

// For messages: "'a', 'b', 'c' and 4 more".
[[nodiscard]] inline std::string first_names(std::span<const std::string> all,
                                             std::size_t named_max = 3) {
    std::string out;
    for (const std::string& name : all.first(std::min(all.size(), named_max)))
        add_quoted(out, name);
    if (all.size() > named_max) out += " and " + std::to_string(all.size() - named_max) + " more";
    return out;
}

} // namespace weft
