#pragma once
#include <cstdint>
#include <optional>
#include <string>

namespace weft {

// What a disaster may cost. weft::serve takes them from its `dr`, and gives them to health::expect.
struct recovery_targets {
    std::uint64_t rto_s = 0;                        // the time until work goes on; 0: not set
    std::uint64_t rpo_s = 0;                        // the greatest age of a lost change; 0: not set
    std::optional<std::string> archive_region = {}; // nothing: the archive is lost with no region
    bool keeps_primary_in_region = false; // a primary that is enabled here gets `stays_in_region`
};

} // namespace weft
