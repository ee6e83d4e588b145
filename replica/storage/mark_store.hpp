#pragma once
#include "base/ids.hpp"
#include "base/result.hpp"
#include "replica/types/state_digest.hpp"
#include "transport/message.hpp"

#include <cstdint>
#include <vector>

namespace weft {

// The counters of these origins, without their hashes.
[[nodiscard]] version_vector vector_of(std::span<const origin_state> all);

// Where a replica stood at a moment, so that the moment can be found again. The stamps of changes cannot
// serve for that, because they come from many clocks.
struct time_mark {
    std::uint64_t wall_ms = 0;         // Unix milliseconds, by this machine's clock
    bool clock_doubted = false;        // most others say that this machine's clock is wrong
    log_index at{};                    // the runs before this index were applied
    std::vector<origin_state> applied; // what was applied of each origin; sorted by origin
    state_digest digest;               // of that state

    // `applied` as a version vector.
    [[nodiscard]] version_vector vector() const;
    // Compares all fields.
    bool operator==(const time_mark&) const = default;
};

// The marks of a replica, oldest first. recovery/disk/mark_log keeps them on a disk. Loop thread only.
class mark_store {
public:
    // Closes the files.
    virtual ~mark_store() = default;
    // A mark that cannot be written is reported. Its loss costs only precision.
    virtual void add(const time_mark& mark) = 0;
    // Up to `most` marks, from the log index `from` on.
    [[nodiscard]] virtual result<std::vector<time_mark>> read(log_index from, std::size_t most) = 0;
    // Allows marks of runs before `first` to be dropped, as far as they are no longer needed.
    virtual void drop_before(log_index first) = 0;
};

} // namespace weft
