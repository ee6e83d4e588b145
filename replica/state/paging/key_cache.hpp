#pragma once
#include "base/env.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/block_table.hpp"
#include "replica/types/cache_status.hpp"

#include <atomic>
#include <list>
#include <mutex>
#include <unordered_map>

namespace weft {

// Packing or decoding a large key for each use would cost too much. So it stays for a while, whatever the
// budget is.
inline constexpr std::uint64_t large_key_bytes = 256U << 10U;
inline constexpr std::int64_t large_key_stays_ms = 60'000;
// About a millisecond of work.
inline constexpr std::uint64_t evicted_at_once_bytes = 256U << 10U;

// replica_options::cache_bytes, which all areas of a member share. Half is for hot keys, and a quarter for
// the cold keys that were decoded last. The rest is left for running changes and frozen copies. From any
// thread.
class key_cache {
public:
    // `clock` only measures: see `time_packing`.
    explicit key_cache(std::uint64_t budget_bytes, time_source* clock = nullptr)
        : budget_bytes_(budget_bytes), clock_(clock) {}

    [[nodiscard]] std::uint64_t budget_bytes() const { return budget_bytes_; }
    // Tiny budgets get tiny blocks, so that tests meet many.
    [[nodiscard]] std::size_t block_bytes() const {
        return static_cast<std::size_t>(
            std::clamp<std::uint64_t>(budget_bytes_ / 8, 64, 8U << 10U));
    }
    // Smaller areas neither count nor get blocks. They close when they are idle.
    [[nodiscard]] std::uint64_t area_bytes_min() const {
        return std::min<std::uint64_t>(budget_bytes_ / 16, 4U << 20U);
    }
    // The evictable keys of one area have changed their size.
    void count(std::uint64_t before_bytes, std::uint64_t after_bytes);
    // For an area that has counted so much: what the others leave, but at least an equal share.
    [[nodiscard]] std::uint64_t allowed_bytes(std::uint64_t counted_bytes) const;

    // Null if that key of that block is not kept. `takes`: the cache forgets it.
    [[nodiscard]] std::shared_ptr<const keyspace> find(const key_block& in, std::string_view key,
                                                       bool takes);
    void add(const key_block& in, const packed_key& packed,
             std::shared_ptr<const keyspace> decoded);
    // Drops the large keys that were not used lately.
    void tick(std::int64_t now_ms);
    void check_invariants();

    // A read of one key. It is a hit if it needed no block.
    void count_read(bool is_hit);
    // Calls `pack`, during which the writers of an open area wait.
    void time_packing(const std::function<void()>& pack);
    // All but `disk_bytes`.
    [[nodiscard]] cache_status status() const;

private:
    struct entry {
        std::uint64_t block;
        std::string key;
        std::shared_ptr<const keyspace> decoded;
        std::uint64_t size;
        std::int64_t used_ms;
    };
    struct shard {
        std::mutex mutex;
        std::list<entry> small; // in the order of their use, as are the large ones
        std::list<entry> large;
        std::unordered_map<std::uint64_t, std::list<entry>::iterator> by_hash;
        std::uint64_t small_bytes = 0;

        std::list<entry>& list_for(std::uint64_t size) {
            return size < large_key_bytes ? small : large;
        }
        void drop(std::list<entry>::iterator one);
    };

    // Threads use different ones, so that readers do not hold each other up.
    struct alignas(64) read_counts {
        std::atomic<std::uint64_t> hits{0};
        std::atomic<std::uint64_t> misses{0};
    };

    std::array<read_counts, 8> reads_;
    const std::uint64_t budget_bytes_;
    time_source* const clock_;
    std::atomic<std::int64_t> packing_ns_{0};
    std::atomic<std::uint64_t> hot_bytes_{0};
    std::atomic<std::uint64_t> areas_{0}; // that have some of them
    std::atomic<std::int64_t> now_ms_{0};
    std::array<shard, 8> shards_;
};

} // namespace weft
