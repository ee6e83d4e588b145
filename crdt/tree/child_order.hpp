#pragma once
#include "crdt/score_order.hpp"
#include "crdt/tree/child_position.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A node's parent, position and id in one text. The texts of one parent's children follow one another, in the
// order of child_node::sort_key.
class node_entry {
public:
    // Borrows a text that `text_of` has made.
    explicit node_entry(std::string_view text) : text_(text) {}
    [[nodiscard]] static std::string text_of(std::string_view parent, const child_node& child);

    [[nodiscard]] std::string_view text() const { return text_; }
    [[nodiscard]] std::string_view parent() const;
    [[nodiscard]] std::string_view id() const;
    [[nodiscard]] child_node child() const;

    bool operator==(const node_entry&) const = default;

private:
    std::string_view text_;
};

// The children of all parents of a tree, in order.
//
//   cost    as score_order
//   copy    O(1)
class child_order {
public:
    void insert(node_entry fresh); // it must not be there
    void erase(node_entry old);    // it must be there

    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    [[nodiscard]] bool has_children(std::string_view parent) const;
    [[nodiscard]] std::size_t child_count(std::string_view parent) const;
    // How many siblings come before that entry.
    [[nodiscard]] std::size_t index_of(node_entry child) const;
    // The children with indexes from `first` up to, and without, `end`.
    [[nodiscard]] std::vector<child_node> children(std::string_view parent, std::size_t first,
                                                   std::size_t end) const;
    // The entries of these are valid until this order changes.
    [[nodiscard]] std::optional<node_entry> first_child(std::string_view parent) const;
    [[nodiscard]] std::optional<node_entry> next_sibling(node_entry of) const;
    [[nodiscard]] std::optional<node_entry> previous_sibling(node_entry of) const;
    [[nodiscard]] std::optional<node_entry> last_child(std::string_view parent) const;
    [[nodiscard]] std::vector<node_entry> entries_below(std::string_view parent) const;
    // Visits each parent that has children.
    void for_each_parent(const std::function<void(std::string_view parent)>& visit) const;

private:
    [[nodiscard]] std::size_t count_before(std::string_view text) const;
    // The child of `parent` that is nearest to that text, and differs from it.
    [[nodiscard]] std::optional<node_entry> child_after(std::string_view parent,
                                                        std::string_view text) const;
    [[nodiscard]] std::optional<node_entry> child_before(std::string_view parent,
                                                         std::string_view text) const;

    score_order entries_; // the score is a hash of the parent
};

} // namespace weft
