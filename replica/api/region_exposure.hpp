#pragma once
#include "clock/dot.hpp"
#include "replica/api/status.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace weft {

// What the common area would lose with a region, if its members and their disks were gone now.
struct region_exposure {
    std::string region; // empty: members without one
    std::vector<std::string> members;
    missing_part missing; // that no other member and no archive has on its disk
    // The missing operations of one replica id, from `first` on.
    struct part {
        std::string member; // who wrote it
        dot first;
        std::uint64_t operations = 0;
    };
    std::vector<part> parts;
    // Members that this member has no link with. What they have or wrote meanwhile is not counted.
    std::vector<std::string> unknown;
};

} // namespace weft
