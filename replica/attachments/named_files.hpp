#pragma once
#include "base/check.hpp"
#include "base/env.hpp"
#include "clock/version_vector.hpp"
#include "replica/state/attachment_table.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Which attachments the values of an area name, under any key. A search reads a frozen copy of the whole
// area, and one with packed keys a slice at a time. The larger the area, the rarer the search, so the answer
// can be some seconds old.
class named_files {
public:
    // As the last finished search has found it.
    [[nodiscard]] bool has(const std::string& sha256) const {
        return std::ranges::binary_search(found_, short_hash(sha256));
    }

    // Begins a search if one is needed and due. True if the answer is that of `state`, whose changes are
    // `seen`.
    [[nodiscard]] bool refresh(const keyspace& state, const version_vector& seen, instant now) {
        if (!search_ && seen != searched_ && now >= not_before_) {
            search_ = search{state, seen};
            ++begun_;
            step(now);
        }
        return seen == searched_;
    }

    // Searches are numbered from 1.
    [[nodiscard]] std::uint64_t next_search() const { return begun_ + 1; }
    [[nodiscard]] bool has_finished(std::uint64_t number) const {
        return number + (search_ ? 1 : 0) <= begun_;
    }
    [[nodiscard]] bool is_searching() const { return search_.has_value(); }
    void step(instant now) {
        constexpr std::int64_t keys_per_pause_ms = 20;
        if (!search_) return;
        search& its = *search_;
        {
            key_cursor at(its.frozen, its.next);
            for (std::size_t left = its.frozen.is_paged() ? 256 : SIZE_MAX; at && left > 0;
                 --left, ++its.keys, at.next_key()) {
                std::set<std::string> named;
                add_referenced_hashes(at, named);
                if (named.empty() || its.frozen.is_hidden(at->key.name())) continue;
                for (const std::string& one : named) its.found.push_back(short_hash(one));
            }
            if (at) {
                WEFT_CHECK(at->key.name() > its.next);
                its.next = at->key.name();
                return;
            }
        }
        std::ranges::sort(its.found);
        found_ = std::move(its.found);
        searched_ = std::move(its.seen);
        not_before_ = now.after_ms(its.keys / keys_per_pause_ms);
        search_.reset();
    }

private:
    struct search {
        keyspace frozen;
        version_vector seen;
        std::string next = {};
        std::int64_t keys = 0;
        std::vector<std::uint64_t> found = {};
    };

    // It saves memory. A collision would only fetch one file more.
    [[nodiscard]] static std::uint64_t short_hash(const std::string& sha256) {
        return std::hash<std::string>()(sha256);
    }

    std::optional<search> search_;
    std::optional<version_vector> searched_;
    std::vector<std::uint64_t> found_; // sorted
    instant not_before_;
    std::uint64_t begun_ = 0;
};

} // namespace weft
