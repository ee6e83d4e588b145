#pragma once
#include "crdt/sequence/sequence.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

namespace weft {

// Whether `item` is a later place of an object: a move or an undo has put the object there.
[[nodiscard]] bool is_moved(item_id item, const value* element);

// The elements that a list shows. Every reader of a list, and every edit by position, asks this class.
//
// A move inserts an item that names the object, and erases the old item. So after concurrent edits several
// items may name one object, or an item may name an object that was deleted. The list shows an object at its
// first item only, and does not show a moved object that has no content. A *position* counts the elements
// that are shown; a *place* counts all items that are not erased.
//
//   cost      O(log n) to make for each hidden place. The same for each moved object, unless a `version`
//             shows that none has lost its content since the last time
//   lifetime  borrows the items, and is invalid after the next edit
class list_content {
public:
    // Shows every item, as a text does.
    list_content(const sequence& items) : items_(&items) {}
    // `has_content` is asked about moved objects, by their names.
    list_content(const sequence& items, const std::function<bool(std::string_view)>& has_content,
                 std::optional<objects_version> version = {});

    // All items, also those that are not shown.
    [[nodiscard]] const sequence& items() const { return *items_; }
    // How many elements are shown.
    [[nodiscard]] std::uint32_t size() const {
        return items_->size().points - static_cast<std::uint32_t>(hidden_.size());
    }
    // The place of the element at `position`. For the size it is the end of all items.
    [[nodiscard]] std::uint32_t place_of(std::uint32_t position) const;
    // How many elements are shown in front of `place`.
    [[nodiscard]] std::uint32_t position_of(std::uint32_t place) const;
    // The element at a position; nothing behind the end. A character that a peer inserted is a text.
    [[nodiscard]] std::optional<value> at(std::uint64_t position) const;
    // All elements, in the form of `at`.
    [[nodiscard]] std::vector<value> elements() const;
    // As sequence::for_each_shown, for the elements that are shown.
    template <class Visit>
    void for_each(std::uint32_t position, Visit visit) const;

private:
    const sequence* items_;
    std::vector<std::uint32_t> hidden_; // places, in order
};

template <class Visit>
void list_content::for_each(std::uint32_t position, Visit visit) const {
    std::uint32_t place = place_of(position);
    auto hidden = hidden_.begin() + (place - position);
    items_->for_each_shown(
        place, [&](item_id item, std::string_view character, const value* element) -> bool {
            bool is_hidden = hidden != hidden_.end() && *hidden == place;
            ++place;
            if (is_hidden) ++hidden;
            return is_hidden || visit(item, character, element);
        });
}

} // namespace weft
