#pragma once
#include "crdt/sequence/sequence_target.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <vector>

namespace weft {

// A deleted item never returns: an undo writes a copy with a new id, its *successor*. This table has the
// successors in one text or list, so that older edits and cursors find the copies.
//
//   cost   O(log n) for each range that a lookup meets
class successor_table {
public:
    // The items from `fresh` on stand for `old`, one by one.
    void add(const item_range& old, item_id fresh);
    // How many calls of `add` it remembers.
    [[nodiscard]] std::size_t size() const { return added_.size(); }
    // Forgets the oldest of them. There must be one.
    void drop_oldest();
    // The same for the newest.
    void drop_newest();

    // These items, their successors, and so on.
    [[nodiscard]] std::vector<item_range> with_successors(std::vector<item_range> items) const;
    // The anchor at the newest copy of its item.
    [[nodiscard]] text_anchor follow(text_anchor anchor) const;
    // For tests.
    void check_invariants() const;

private:
    struct copy {
        std::uint64_t old_end = 0;
        item_id fresh;
    };
    using copy_map = std::map<item_id, copy>; // by the first old item. An item is deleted only once

    // The first range that ends behind that item, or else the first one of a later author.
    [[nodiscard]] copy_map::const_iterator first_from(item_id item) const;

    copy_map copies_;
    std::deque<item_id> added_;
};

} // namespace weft
