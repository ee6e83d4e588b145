#pragma once
#include "crdt/sequence/sequence_edit.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace weft {

// The items of one author in a text or list that nobody else has: those from the clock `first` on. Others may
// have other items under the same clocks.
struct void_items {
    std::uint64_t first = 0;
    // Those that were made again: each range of old clocks with its new first item. Sorted.
    struct part {
        std::uint64_t first = 0;
        std::uint64_t end = 0;
        item_id now;
    };
    std::vector<part> made = {};
};

// Repeats edits of one text or list under a new author. Each result is the same edit, with bytes that name
// the new items in place of void ones. The new author may make other edits in between.
class edits_again {
public:
    void set(author_id old, void_items items) { void_[old] = std::move(items); }
    [[nodiscard]] const void_items& of(author_id old) const { return void_.at(old); }

    // Nothing if the edit names an item that is unknown, or void and not made again. `in` is the text or list
    // as it is. `first` is the item that the insertion began with; its author must have been `set`.
    [[nodiscard]] std::optional<bytes> insert(const insertion& what, item_id first,
                                              const sequence& in, author_id by);
    [[nodiscard]] std::optional<bytes> erase(byte_view edit, author_id old, const sequence& in,
                                             author_id by) const;
    // What an item is called now. Nothing if it is void and not made again.
    [[nodiscard]] std::optional<item_id> renamed(item_id item) const;

private:
    std::map<author_id, void_items> void_;
};

} // namespace weft
