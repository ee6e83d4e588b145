#include "replica/state/paging/key_cache.hpp"

namespace weft {
namespace {

std::uint64_t hash_in_block(std::uint64_t block, std::string_view key) {
    return std::hash<std::string_view>()(key) + block;
}

} // namespace

void key_cache::count(const cache_usage& before, const cache_usage& after) {
    auto follow = [&](std::atomic<std::uint64_t>& sum, std::uint64_t cache_usage::* part) {
        if (after.*part != before.*part) sum += after.*part - before.*part; // wraps around
    };
    follow(hot_bytes_, &cache_usage::hot_bytes);
    follow(large_bytes_, &cache_usage::large_bytes);
    follow(small_area_bytes_, &cache_usage::small_area_bytes);
    if (before.hot_bytes == 0 && after.hot_bytes > 0) ++areas_;
    if (before.hot_bytes > 0 && after.hot_bytes == 0) --areas_;
}

std::uint64_t key_cache::allowed_bytes(std::uint64_t counted_bytes,
                                       std::uint64_t memory_bytes) const {
    const std::uint64_t all = std::min(budget_bytes_, memory_bytes) / 2;
    return std::max(all - std::min(all, hot_bytes_ - counted_bytes),
                    all / std::max<std::uint64_t>(areas_, 1));
}

void key_cache::shard::drop(std::list<entry>::iterator one) {
    by_hash.erase(hash_in_block(one->block, one->key));
    bytes_for(one->size) -= one->size;
    list_for(one->size).erase(one);
}

cached_key key_cache::find(const key_block& in, std::string_view key, bool takes) {
    const std::uint64_t hash = hash_in_block(in.serial, key);
    shard& part = shards_[hash % shards_.size()];
    const std::lock_guard hold(part.mutex);
    const auto found = part.by_hash.find(hash);
    if (found == part.by_hash.end()) return {};
    const auto one = found->second;
    if (one->block != in.serial || one->key != key) return {};
    one->used_ms = now_ms_;
    std::list<entry>& order = part.list_for(one->size);
    order.splice(order.end(), order, one);
    cached_key out = one->content;
    if (takes) part.drop(one);
    return out;
}

// The shards share the allowance, because one key may need all of it.
void key_cache::make_room_for_large(std::uint64_t size) {
    for (;;) {
        std::uint64_t sum = size;
        shard* oldest = nullptr;
        std::int64_t oldest_ms = INT64_MAX;
        for (shard& part : shards_) {
            const std::lock_guard hold(part.mutex);
            sum += part.large_bytes;
            if (part.large.empty() || part.large.front().used_ms >= oldest_ms) continue;
            oldest = &part;
            oldest_ms = part.large.front().used_ms;
        }
        if (oldest == nullptr || sum <= allowance_bytes_) return;
        const std::lock_guard hold(oldest->mutex);
        if (!oldest->large.empty()) oldest->drop(oldest->large.begin());
    }
}

void key_cache::add(const key_block& in, std::string_view key, std::uint64_t state_bytes,
                    cached_key content) {
    const std::uint64_t hash = hash_in_block(in.serial, key);
    const std::uint64_t size = (content.tree ? state_bytes + sizeof(keyspace) : 0) +
                               (content.flat ? content.flat->memory_bytes() : 0) + key.size() +
                               (3 * sizeof(entry));
    if (size >= large_key_bytes) make_room_for_large(size);
    shard& part = shards_[hash % shards_.size()];
    const std::lock_guard hold(part.mutex);
    if (const auto found = part.by_hash.find(hash); found != part.by_hash.end())
        part.drop(found->second);
    std::list<entry>& order = part.list_for(size);
    part.by_hash[hash] =
        order.insert(order.end(), {in.serial, std::string(key), std::move(content), size, now_ms_});
    part.bytes_for(size) += size;
    const std::size_t kept_min = budget_bytes_ > 0 ? 1 : 0; // also if it is larger than the share
    while (part.small.size() > kept_min && part.small_bytes > budget_bytes_ / 4 / shards_.size())
        part.drop(part.small.begin());
}

void key_cache::tick(std::int64_t now_ms) {
    now_ms_ = now_ms;
    for (shard& part : shards_) {
        const std::lock_guard hold(part.mutex);
        while (!part.large.empty() && part.large.front().used_ms + large_key_stays_ms < now_ms)
            part.drop(part.large.begin());
    }
}

void key_cache::count_read(bool is_hit) {
    static std::atomic<std::size_t> threads{0};
    thread_local const std::size_t thread = threads++;
    read_counts& mine = reads_[thread % reads_.size()];
    (is_hit ? mine.hits : mine.misses).fetch_add(1, std::memory_order_relaxed);
}

void key_cache::time_packing(const std::function<void()>& pack) {
    const instant began = clock_ != nullptr ? clock_->now() : instant();
    pack();
    if (clock_ != nullptr) packing_ns_ += clock_->now().ns - began.ns;
}

void key_cache::report_unpackable(const std::string& area, std::optional<unpackable_memory> now) {
    const std::lock_guard hold(unpackable_mutex_);
    unpackable_.erase(area);
    if (!now) return;
    for (unpackable_memory::key& one : now->largest) one.area = area;
    unpackable_.emplace(area, std::move(*now));
}

cache_status key_cache::status() const {
    cache_status out{.budget_bytes = budget_bytes_,
                     .hot_bytes = hot_bytes_,
                     .writers_waited_us = static_cast<std::uint64_t>(packing_ns_ / 1'000)};
    for (const read_counts& one : reads_) {
        out.hits += one.hits;
        out.misses += one.misses;
    }
    const std::lock_guard hold(unpackable_mutex_);
    for (const auto& [area, one] : unpackable_) out.unpackable.add(one);
    return out;
}

void key_cache::check_invariants() {
    for (shard& part : shards_) {
        const std::lock_guard hold(part.mutex);
        std::uint64_t size = 0;
        for (const entry& one : part.small) size += one.size;
        WEFT_CHECK(size == part.small_bytes && (size <= budget_bytes_ || part.small.size() == 1));
        for (const entry& one : part.large) size += one.size;
        WEFT_CHECK(size == part.small_bytes + part.large_bytes);
        WEFT_CHECK(part.by_hash.size() == part.small.size() + part.large.size());
    }
}

} // namespace weft
