#include "replica/history/snapshot_size.hpp"

#include "base/random.hpp"

#include <algorithm>

namespace weft {
namespace {

// Compression leaves of a key about what it does not share with its neighbour.
std::uint64_t sampled_key_bytes(const keyspace& state, bool is_compressed) {
    constexpr std::uint64_t samples = 32;
    constexpr std::uint64_t removal_bytes = 8; // beside the key, with its share of the run's header
    random_generator random(state.stored_objects());
    std::uint64_t sum = 0;
    for (std::uint64_t i = 0; i < samples; ++i) {
        const auto pair = state.keys_from(state.any_key(random.next()), 2);
        if (pair.empty()) continue;
        const std::string& key = pair.front();
        const auto differs =
            pair.size() == 1 || !is_compressed ? key.begin() : std::ranges::mismatch(key, pair.back()).in1;
        sum += static_cast<std::uint64_t>(key.end() - differs);
    }
    return removal_bytes + sum / samples;
}

} // namespace

void snapshot_size::note(std::uint64_t state_bytes, std::uint64_t snapshot_bytes) {
    // In a tiny snapshot the header weighs more than the data.
    if (state_bytes > 0)
        per_state_byte_ =
            std::min(1.0, static_cast<double>(snapshot_bytes) / static_cast<double>(state_bytes));
}

std::uint64_t snapshot_size::of(const keyspace& state, std::uint64_t stored_bytes) const {
    if (per_state_byte_ == 0) return std::min(state.state_bytes(), stored_bytes);
    return static_cast<std::uint64_t>(per_state_byte_ * static_cast<double>(state.state_bytes()));
}

std::uint64_t snapshot_size::deletion_bytes(const keyspace& state, bool is_compressed) {
    const std::uint64_t keys = state.stored_objects();
    if (keys > sampled_keys_ + sampled_keys_ / 8 || keys < sampled_keys_ / 2) {
        key_bytes_ = sampled_key_bytes(state, is_compressed);
        sampled_keys_ = keys;
    }
    return keys * key_bytes_;
}

} // namespace weft
