#pragma once
#include "replica/state/keyspace.hpp"

namespace weft {

// Estimates how much disk a state needs, from the last snapshot that was written or measured.
class snapshot_size {
public:
    // A state of `state_bytes`, as keyspace::state_bytes counts them, has a snapshot of that size.
    void note(std::uint64_t state_bytes, std::uint64_t snapshot_bytes);
    // Before the first `note`, it gives at most `stored_bytes`: the newest snapshot and the log behind it.
    [[nodiscard]] std::uint64_t of(const keyspace& state, std::uint64_t stored_bytes) const;
    // The log that deleting all keys in large changes takes. It reads a few keys, whenever their number has
    // changed much.
    [[nodiscard]] std::uint64_t deletion_bytes(const keyspace& state);

private:
    double per_state_byte_ = 0;
    std::uint64_t sampled_keys_ = 0; // how many the state had
    std::uint64_t batch_bytes_ = 0;  // of one large deletion
};

} // namespace weft
