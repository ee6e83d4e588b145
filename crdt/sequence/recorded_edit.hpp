#pragma once
#include "crdt/sequence/format_change.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What it takes to undo one insertion or one deletion in a text or list, or one format.
//
// Paired marks are undone like any other items. A format with single marks is several insertions and
// deletions. A recorder joins them: it asks `continues_with` of the edit before, and then calls either its
// `join` or its `finish`. It also calls `finish` at its end.
struct recorded_edit {
    // Deleted items that readers saw in a row, or one mark.
    struct erased_part {
        item_range items;
        std::string text;
        std::vector<value> elements;
        item_kind kind = item_kind::text;
        std::vector<std::size_t> empty_objects = {}; // the elements that were shown without content
    };

    std::vector<item_range> inserted = {};
    std::vector<erased_part> erased = {};
    std::optional<format_change> format = {}; // if its items are single marks of one attribute

    // `items` are as they are before the edit.
    [[nodiscard]] static recorded_edit of_insertion(const sequence& items, author_id author,
                                                    const item_run& run);
    // The same for a deletion. `has_content` is as in sequence_target.
    [[nodiscard]] static recorded_edit
    of_erasure(const sequence& items, const std::vector<item_range>& ranges,
               const std::function<bool(std::string_view)>& has_content);

    // Whether both belong to one format.
    [[nodiscard]] bool continues_with(const recorded_edit& next) const {
        return format && next.format && format->name() == next.format->name();
    }
    // Only if `continues_with`.
    void join(recorded_edit&& next);
    // After the edit, and before the next one that is not joined.
    void finish(const sequence& items);

    // Writes the deleted items again at their old places, and deletes the inserted ones that are still there.
    // False if somebody has changed a part of the format since, or has deleted some of the inserted items.
    result<bool> take_back(sequence_target& to, successor_table& successors) const;

    // About the memory that it owns.
    [[nodiscard]] std::size_t memory_bytes() const;
};

} // namespace weft
