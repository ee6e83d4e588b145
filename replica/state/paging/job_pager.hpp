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

// Keeps one state within the budget while a job builds it, or advances a copy: a transfer, a join, a check, a
// restore. A state that fits the cache stays as it is. A larger one packs twice as much as it adds, until an
// eighth of the budget is hot. So no call takes long.
class job_pager {
public:
    explicit job_pager(paging pages = {}) : pages_(std::move(pages)) {}

    // Between two changes. Pointers into the state end here.
    void keep_budget(keyspace& state);
    // The same before each part of a state that comes key by key. It packs only between two keys.
    void before_part(keyspace& state, std::string_view key) {
        if (!pages_.cache || key == key_) return;
        key_ = key;
        keep_budget(state);
    }

private:
    paging pages_;
    std::optional<std::uint64_t> hot_bytes_max_;
    std::int64_t evictions_ = 0;
    std::string key_;
};

} // namespace weft
