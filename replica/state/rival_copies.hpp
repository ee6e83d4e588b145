#pragma once
#include "replica/state/copy_notes.hpp"

#include <vector>

namespace weft {

// What is left of one of several concurrent copies.
struct standing_copy {
    rival_copy of;
    // What readers would see without the other copies. A list is a JSON array.
    value content;
    // Of a text or list: its items that are not deleted, with those that were inserted next to them.
    std::vector<item_range> items = {};
    bool has_insertions = false;
    bool is_emptied = false; // all that it showed was erased, but nobody has removed the object
};

// A whole text or list, in the form of standing_copy::content.
[[nodiscard]] value shown_items(const sequence& items, type_kind kind);

// The copies of which something is left. Two or more are a conflict.
//
//   cost   O(n log n) for a text or list of n runs
[[nodiscard]] std::vector<standing_copy> standing_copies(const keyspace& state,
                                                         const copy_index::place& where,
                                                         std::span<const rival_copy> rivals);

} // namespace weft
