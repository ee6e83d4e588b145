#pragma once
#include "base/check.hpp"
#include "base/ids.hpp"
#include "clock/version_vector.hpp"
#include "replica/state/attachment_table.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Finds out which collected attachments the values of an area still name. It reads a frozen copy, and one
// with packed keys a slice at a time. A value that comes later needs no search: its writer keeps the bytes,
// and revives the entry.
class reference_search {
public:
    // `seen` has the changes of `state`. `base` is history::base, which tells whether the area's state was
    // replaced.
    reference_search(const keyspace& state, version_vector seen, std::optional<log_index> base,
                     const std::vector<attachment_entry>& collected)
        : frozen_(state), seen_(std::move(seen)), base_(base) {
        for (const attachment_entry& one : collected) asked_.emplace(one.sha256, one.collected_ms);
        step();
    }

    [[nodiscard]] bool is_done() const { return !frozen_; }
    void step() {
        WEFT_CHECK(!is_done());
        const std::size_t keys_at_once = frozen_->is_paged() ? 256 : SIZE_MAX;
        key_cursor at(*frozen_, next_);
        for (std::size_t left = keys_at_once; at && left > 0; --left, at.next_key())
            add_referenced_hashes(at, named_);
        std::erase_if(named_, [this](const std::string& one) { return !asked_.contains(one); });
        if (at) {
            next_ = at->key.name();
        } else {
            frozen_.reset();
        }
    }

    [[nodiscard]] const version_vector& seen() const { return seen_; }
    [[nodiscard]] std::optional<log_index> base() const { return base_; }
    // Nothing if the entry was collected after the search began.
    [[nodiscard]] std::optional<bool> finds(const attachment_entry& collected) const {
        WEFT_CHECK(is_done());
        const auto asked = asked_.find(collected.sha256);
        if (asked == asked_.end() || asked->second != collected.collected_ms) return std::nullopt;
        return named_.contains(collected.sha256);
    }

private:
    std::optional<keyspace> frozen_;
    version_vector seen_;
    std::optional<log_index> base_;
    std::map<std::string, std::optional<std::uint64_t>> asked_; // with the time of the collection
    std::set<std::string> named_;
    std::string next_;
};

} // namespace weft
