#pragma once
#include "replica/types/options.hpp"

#include <map>
#include <string>

// The values of --line and --catch-up, and of the same options in the configuration file.
namespace weft {

[[nodiscard]] inline std::map<std::string, line_kind> line_words() {
    return {{"metered", line_kind::metered}, {"unmetered", line_kind::unmetered}};
}

[[nodiscard]] inline std::map<std::string, catch_up_policy> catch_up_words() {
    return {{"auto", catch_up_policy::automatic},
            {"difference", catch_up_policy::difference},
            {"log", catch_up_policy::log}};
}

} // namespace weft
