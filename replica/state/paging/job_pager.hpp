#pragma once
#include "replica/state/keyspace.hpp"

#include <memory>
#include <optional>
#include <string>

namespace weft {

// Where the keys go that do not fit a budget. Without a cache nothing is packed. Without a sink the blocks
// stay in memory.
struct paging {
    std::shared_ptr<key_cache> cache = {};
    std::shared_ptr<block_sink> sink = {};
};

// A stamp as a time for keyspace::evict. It lies before all times of a replica that takes the state over.
[[nodiscard]] inline std::int64_t eviction_time_ms(hlc stamp) {
    return (INT64_MIN / 2) + static_cast<std::int64_t>(stamp.ms());
}

// Keeps one state within the budget while a job builds it, or advances a copy: a transfer, a join, a check, a
// restore. A state that fits the cache stays as it is. A larger one packs twice as much as it adds, until an
// eighth of the budget is hot. So no call takes long.
class job_pager {
public:
    job_pager() = default;
    explicit job_pager(paging pages) : pages_(std::move(pages)) {}

    // Between two changes. Pointers into the state end here. A job that replays a long history gives the
    // `newest` stamp so far, so that large keys stay hot for as long as they did at their writers.
    void keep_budget(keyspace& state, hlc newest = {});
    // The same before each part of a state that comes key by key. It packs only between two keys.
    void before_part(keyspace& state, std::string_view key) {
        if (!pages_.cache || key == key_) return;
        key_ = key;
        keep_budget(state);
    }
    // Whether the state has outgrown the cache, so that a key which is added will be packed.
    [[nodiscard]] bool is_packing() const { return has_branched_; }
    // The job has packed keys of that size by itself. As many hot ones go at the next call.
    void note_packed(std::uint64_t state_bytes);

private:
    paging pages_;
    std::optional<std::uint64_t> hot_bytes_max_;
    bool has_branched_ = false;
    std::uint64_t next_review_ms_ = 0;
    std::string key_;
};

} // namespace weft
