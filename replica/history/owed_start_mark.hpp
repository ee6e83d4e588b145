#pragma once
#include "base/ids.hpp"

#include <cstdint>
#include <utility>

namespace weft {

// Remembers which replica id still has to write its start mark (state/start_marks.hpp).
class owed_start_mark {
public:
    void owe(replica_id id) { unmarked_id_ = id; }
    [[nodiscard]] bool is_owed() const { return unmarked_id_ != replica_id{}; }
    [[nodiscard]] replica_id take() { return std::exchange(unmarked_id_, {}); }
    // The change that writes the mark may be rolled back, so the next change looks at it again.
    void note_written(replica_id id) { marking_id_ = id; }
    void begin_change() {
        if (marking_id_ != replica_id{}) [[unlikely]]
            unmarked_id_ = std::exchange(marking_id_, {});
    }
    // The number that the mark holds.
    [[nodiscard]] std::int64_t start() const { return start_; }
    void set_start(std::int64_t start) { start_ = start; }

private:
    replica_id unmarked_id_{};
    replica_id marking_id_{};
    std::int64_t start_ = 0;
};

} // namespace weft
