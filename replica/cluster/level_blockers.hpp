#pragma once
#include "replica/types/devices.hpp"

#include <set>
#include <string>
#include <vector>

namespace weft {

// Who keeps areas from rising to `format_level`.
struct level_blockers {
    struct device {
        std::string name; // with device_name_prefix
        device_grants grants;

        bool operator==(const device&) const = default;
    };

    // Members that are not known to read the level, and the URLs of peers that have never answered.
    std::set<std::string> members = {};
    bool awaits_state = false; // which may name further members and devices
    std::vector<device> devices = {};
    device_grants of_all_devices = {}; // only if there is an old one
    std::vector<device> writers = {};  // all devices that may write somewhere, also new ones

    // An area without grants waits for all old devices, because its grant may be yet to come.
    [[nodiscard]] bool hold_back(const std::string& area) const;
    // For the status. A device is named whichever areas it holds back.
    [[nodiscard]] std::vector<std::string> names() const;

    bool operator==(const level_blockers&) const = default;
};

} // namespace weft
