#pragma once
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

#include <string>

namespace weft {

// For a command that was given no area, and so covers the common one alone: warns if the node holds others.
inline void warn_of_other_areas(client& node, const std::string& what) {
    std::uint64_t count = 0;
    std::string first;
    (void)each_area(node, "", [&](const boost::json::object& one) {
        if (count++ == 0) first = one.at("name").as_string();
    });
    if (count == 0) return;
    print_error("weft: this " + what + " is of the common area alone. The node holds " +
                std::to_string(count) + " more areas, which need " + what +
                "s of their own, as with" + area_option(first) + "; 'weft areas' lists them");
}

} // namespace weft
