#pragma once
#include "clock/dot.hpp"
#include "replica/types/status.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace weft {

// What would be lost with a region, if its members and their disks were gone now. It counts all areas that
// this member holds.
struct region_exposure {
    std::string region; // empty: members without one
    std::vector<std::string> members;
    missing_part missing; // that no other member and no archive has on its disk
    // The missing operations of one replica id, from `first` on.
    struct part {
        std::string member; // who wrote it
        dot first;
        std::uint64_t operations = 0;
        std::string area = {};
    };
    std::vector<part> parts; // the first 1,000
    // Members that have no link with this one, and have not answered through relays. What they have or wrote
    // meanwhile is not counted.
    std::vector<std::string> unknown;
    // When the oldest missing change was made, in Unix milliseconds; 0 if the log does not reach back so far.
    std::optional<std::uint64_t> since_ms = {};
};

} // namespace weft
