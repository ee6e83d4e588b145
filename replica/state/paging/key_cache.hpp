#pragma once
#include "base/env.hpp"
#include "replica/state/flat/flat_record.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/block_table.hpp"
#include "replica/state/paging/cache_usage.hpp"
#include "replica/state/paging/limits.hpp"
#include "replica/types/cache_status.hpp"

#include <atomic>
#include <list>
#include <map>
#include <mutex>
#include <unordered_map>

namespace weft {

// Packing or decoding a large key for each use would cost too much. So it stays for a while, within
// key_cache::allowance_bytes.
inline constexpr std::uint64_t large_key_bytes = 256U << 10U;
inline constexpr std::int64_t large_key_stays_ms = 60'000;
// About a millisecond of work.
inline constexpr std::uint64_t evicted_at_once_bytes = 256U << 10U;

// What the cache has of a packed key: a flat record, the key as a tree, both, or nothing.
struct cached_key {
    std::optional<flat_record> flat = {};
    std::shared_ptr<const keyspace> tree = {};

    explicit operator bool() const { return flat || tree; }
};

// replica_options::cache_bytes, which all areas of a member share. Half is for hot keys, and a quarter for
// the cold keys that were decoded last. The rest is left for running changes and frozen copies. From any
// thread.
class key_cache {
public:
    // `clock` only measures: see `time_packing`. A default budget comes with the memory of the system.
    // Nobody has asked for a tight bound then, so more stays in memory.
    explicit key_cache(std::uint64_t budget_bytes, time_source* clock = nullptr,
                       std::uint64_t system_bytes = 0)
        : budget_bytes_(budget_bytes),
          allowance_bytes_(
              std::max({budget_bytes / 4, system_bytes / 8, limits::cache_allowance_bytes_min})),
          is_default_(system_bytes > 0), clock_(clock) {}

    [[nodiscard]] std::uint64_t budget_bytes() const { return budget_bytes_; }
    // What each of these may take on top of the budget, because loading one again is costly: large keys that
    // were written, large keys that were read, and small open areas.
    [[nodiscard]] std::uint64_t allowance_bytes() const { return allowance_bytes_; }
    // Tiny budgets get tiny blocks, so that tests meet many.
    [[nodiscard]] std::size_t block_bytes() const {
        return static_cast<std::size_t>(
            std::clamp<std::uint64_t>(budget_bytes_ / 8, 64, 8U << 10U));
    }
    // Smaller areas get no blocks. They close instead.
    [[nodiscard]] std::uint64_t area_bytes_min() const {
        return std::min<std::uint64_t>(budget_bytes_ / 16, 4U << 20U);
    }
    // Whether a state stays unpacked, whatever its size. Packed keys that expire reserve their memory, so
    // packing would only slow down a state that has little else.
    [[nodiscard]] bool exempts(const keyspace& state) const {
        return is_default_ && !state.packs_keys() &&
               10 * state.expiries().size() > 9 * state.stored_objects();
    }
    // Whether the next start of that state is to be quick.
    [[nodiscard]] bool wants_checkpoint(const keyspace& state) const {
        return state.packs_keys() || (state.state_bytes() >= area_bytes_min() && !exempts(state));
    }
    void count(const cache_usage& before, const cache_usage& after);
    [[nodiscard]] cache_usage usage() const {
        return {hot_bytes_, large_bytes_, small_area_bytes_};
    }
    // For an area that has so many hot bytes: what the others leave, but at least an equal share. The budget
    // shrinks to `memory_bytes`, so that keys are packed before writes are refused.
    [[nodiscard]] std::uint64_t allowed_bytes(std::uint64_t counted_bytes,
                                              std::uint64_t memory_bytes = UINT64_MAX) const;

    // `takes`: the cache forgets that key of that block.
    [[nodiscard]] cached_key find(const key_block& in, std::string_view key, bool takes);
    // It replaces what was kept of the key. `state_bytes` is its size as a tree.
    void add(const key_block& in, std::string_view key, std::uint64_t state_bytes,
             cached_key content);
    // Drops the large keys that were not used lately.
    void tick(std::int64_t now_ms);
    void check_invariants();

    // A read of one key. It is a hit if it needed no block.
    void count_read(bool is_hit);
    // Calls `pack`, during which the writers of an open area wait.
    void time_packing(const std::function<void()>& pack);
    // What one area cannot pack, in place of its last report.
    void report_unpackable(const std::string& area, std::optional<unpackable_memory> now);
    // All but `disk_bytes`.
    [[nodiscard]] cache_status status() const;

private:
    struct entry {
        std::uint64_t block;
        std::string key;
        cached_key content;
        std::uint64_t size;
        std::int64_t used_ms;
    };
    struct shard {
        std::mutex mutex;
        std::list<entry> small; // in the order of their use, as are the large ones
        std::list<entry> large;
        std::unordered_map<std::uint64_t, std::list<entry>::iterator> by_hash;
        std::uint64_t small_bytes = 0;
        std::uint64_t large_bytes = 0;

        std::list<entry>& list_for(std::uint64_t size) {
            return size < large_key_bytes ? small : large;
        }
        std::uint64_t& bytes_for(std::uint64_t size) {
            return size < large_key_bytes ? small_bytes : large_bytes;
        }
        void drop(std::list<entry>::iterator one);
    };

    // Threads use different ones, so that readers do not hold each other up.
    struct alignas(64) read_counts {
        std::atomic<std::uint64_t> hits{0};
        std::atomic<std::uint64_t> misses{0};
    };

    void make_room_for_large(std::uint64_t size);

    std::array<read_counts, 8> reads_;
    const std::uint64_t budget_bytes_;
    const std::uint64_t allowance_bytes_;
    const bool is_default_;
    time_source* const clock_;
    std::atomic<std::int64_t> packing_ns_{0};
    std::atomic<std::uint64_t> hot_bytes_{0};
    std::atomic<std::uint64_t> areas_{0}; // that have some of them
    std::atomic<std::uint64_t> large_bytes_{0};
    std::atomic<std::uint64_t> small_area_bytes_{0};
    std::atomic<std::int64_t> now_ms_{0};
    std::array<shard, 8> shards_;
    mutable std::mutex unpackable_mutex_;
    std::map<std::string, unpackable_memory> unpackable_; // by area
};

} // namespace weft
