#pragma once
#include "base/ids.hpp"

#include <cstdint>

namespace weft {

// A snapshot on the disk: its place in the log, and the size of its file.
struct snapshot_info {
    log_index at{}; // the runs before it are in the state
    std::uint64_t size_bytes = 0;

    bool operator==(const snapshot_info&) const = default;
};

} // namespace weft
