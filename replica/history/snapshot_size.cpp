#include "replica/history/snapshot_size.hpp"

#include "base/compress.hpp"
#include "base/limits.hpp"
#include "base/random.hpp"

#include <algorithm>

namespace weft {
namespace {

// Of a hundred keys. A removal is little more than its key, and a full disk has it compressed by Zstd.
std::uint64_t sampled_deletion_bytes(const keyspace& state) {
    constexpr std::uint64_t samples = 8;
    constexpr std::uint64_t change_bytes = 150; // its headers in the log
    constexpr std::uint64_t counted_bytes = 6;  // a counter's removal also says what it has seen
    random_generator random(state.stored_objects());
    std::uint64_t keys = 0;
    std::uint64_t sum = 0;
    for (std::uint64_t i = 0; i < samples; ++i) {
        const auto batch =
            state.keys_from(state.any_key(random.next()), limits::large_deletion_keys);
        if (batch.empty()) continue;
        byte_writer removals;
        for (const std::string& key : batch) {
            removals.u32(0);
            removals.text(key);
        }
        const std::string_view first = batch.front();
        const auto types = state.types_at({&first, 1});
        const bool is_plain = !types.empty() && is_register(types.front().kind);
        keys += batch.size();
        sum += compress(codec::zstd, removals.view()).size() +
               (is_plain ? 0 : counted_bytes * batch.size());
    }
    return change_bytes + (keys == 0 ? 0 : sum * limits::large_deletion_keys / keys * 9 / 8);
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

std::uint64_t snapshot_size::deletion_bytes(const keyspace& state) {
    const std::uint64_t keys = state.stored_objects();
    if (keys > sampled_keys_ + sampled_keys_ / 8 || keys < sampled_keys_ / 2) {
        batch_bytes_ = sampled_deletion_bytes(state);
        sampled_keys_ = keys;
    }
    return keys * batch_bytes_ / limits::large_deletion_keys;
}

} // namespace weft
