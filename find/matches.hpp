#pragma once
#include "find/query.hpp"
#include "find/shown_rows.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Keeps all objects that meet a query's condition, in the query's order. The first of them are "shown": they
// are the result. When a shown object leaves, the next one is known at once.
//
//   cost    a key that is read again: O(log m) for m matches; some 80 bytes a match
class matches {
public:
    explicit matches(object_query asked) : asked_(std::move(asked)) {}

    [[nodiscard]] const object_query& asked() const { return asked_; }
    // Reads the collection, or the part of it that an index names.
    void read_all(const frozen_state& state);
    void read_again(const frozen_state& state, std::string_view key);
    // Updates `shown` after the reads of one state. Costs O(shown rows) if a read has met one of them.
    void show(const frozen_state& state);

    // Each change makes a new list, so a holder can tell by the pointer whether its list is the newest.
    [[nodiscard]] const std::shared_ptr<const shown_rows>& shown() const { return shown_; }
    [[nodiscard]] bool shows(std::string_view key) const;
    // The objects that `shown` passes over.
    [[nodiscard]] const std::vector<unreadable_object>& unreadable() const { return unreadable_; }

private:
    void add(const frozen_object& one);
    [[nodiscard]] bool is_in_view(const rank_probe& place) const;

    object_query asked_;
    ranked_keys order_;
    ordered_map<child_key, value, child_less> ranks_;
    std::shared_ptr<const shown_rows> shown_ = std::make_shared<const shown_rows>();
    std::vector<std::string> stale_; // keys that were read again, and are or were in view
    std::vector<unreadable_object> unreadable_;
    bool all_stale_ = false;
};

} // namespace weft
