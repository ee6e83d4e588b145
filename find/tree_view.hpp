#pragma once
#include "replica/api/frozen_state.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

class transaction;
struct tree_state;

// Where the topmost ancestor of a node stands.
enum class tree_part : std::uint8_t {
    top,     // the tree that people see
    trash,   // it was removed
    orphans, // its parent was deleted
};
// "top", "trash" or "orphans".
[[nodiscard]] std::string_view to_string(tree_part part);
// The reverse. invalid_argument for any other text.
[[nodiscard]] result<tree_part> parse_tree_part(std::string_view name);

// One line of a drawn tree.
struct tree_row {
    std::string key;
    std::size_t depth = 0; // 0 for the first level that was asked for

    bool operator==(const tree_row&) const = default;
};

// Which rows tree_view::page gives.
struct tree_range {
    tree_part part = tree_part::top;
    std::string below = {}; // if not empty, the descendants of this node, in whichever part it is
    std::size_t levels = SIZE_MAX; // 1 gives only the children
    std::string after = {};        // the last key of the previous page
    std::size_t count = SIZE_MAX;
};

// A tree of records as it was at one moment. Each node is in exactly one place: below the top, in the trash,
// or among the orphans. Keys are whole keys, with the prefix, and the empty key stands for the top.
//
//   cost     making and copying: O(1). It keeps a frozen_state, so drop it after use
//   threads  one at a time; copies are independent
class tree_view {
public:
    // The tree of a frozen state, such as a past one. It reads the places of all nodes.
    //
    //   over_limit   it has more than limits::tree_nodes_max nodes
    [[nodiscard]] static result<tree_view> of(const frozen_state& state, std::string prefix);
    // The tree as an open transaction sees it, for a caller without a handle. Errors as tree_nodes::view.
    [[nodiscard]] static result<tree_view> of(transaction& open, std::string prefix);

    // The number of nodes, with the trash and the orphans.
    [[nodiscard]] std::size_t size() const;
    // Whether there is such a node, in any part.
    [[nodiscard]] bool contains(std::string_view key) const;
    // Nothing if there is no such node. O(depth).
    [[nodiscard]] std::optional<tree_part> part_of(std::string_view key) const;

    // The nodes at the top, in order.
    [[nodiscard]] std::vector<std::string> roots() const { return children({}); }
    // The children of a node in order: all, or at most `count` from the index `first` on.
    [[nodiscard]] std::vector<std::string> children(std::string_view key, std::size_t first = 0,
                                                    std::size_t count = SIZE_MAX) const;
    // The number of those children.
    [[nodiscard]] std::size_t child_count(std::string_view key) const;
    // Empty for a node at the top or directly in the trash, and if there is no such node. An orphan has the
    // key of its deleted parent.
    [[nodiscard]] std::string parent(std::string_view key) const;
    // How many siblings come before a node. Nothing if there is no such node.
    [[nodiscard]] std::optional<std::size_t> index(std::string_view key) const;
    // All descendants of a node, each in front of its own; by default the whole tree.
    [[nodiscard]] std::vector<tree_row> rows(std::string_view key = {}) const;
    // Some of these rows, or of those in the trash or among the orphans.
    //
    //   not_found   `below` is no node
    //   outdated    `after` is none of the rows: it was moved since the previous page
    [[nodiscard]] result<std::vector<tree_row>> page(const tree_range& asked) const;

    // The removed nodes, the oldest first. Each keeps its subtree.
    [[nodiscard]] std::vector<std::string> trash() const;
    // The nodes whose parent was deleted, by key. Each keeps its subtree. O(n).
    [[nodiscard]] std::vector<std::string> orphans() const;
    // The nodes whose newest move would close a cycle, so that they stand at a former place. The next edit of
    // the tree makes that place final.
    [[nodiscard]] std::vector<std::string> yielded() const;

    // The record of a node. Nothing if there is none, or if one of its fields does not fit the struct.
    template <has_fields Struct>
    [[nodiscard]] std::optional<Struct> get(std::string_view key) const {
        const auto found = contains(key) ? records_.find_map(key) : std::nullopt;
        return found ? found->get<Struct>() : std::nullopt;
    }
    // The whole area at that moment.
    [[nodiscard]] const frozen_state& records() const { return records_; }

    // Whether both have the same nodes at the same places. The records do not count.
    [[nodiscard]] bool has_same_outline(const tree_view& other) const;
    // For tests.
    void check_invariants() const;

private:
    friend class tree_nodes;
    struct content;
    tree_view(tree_state&& state, std::string prefix);

    std::shared_ptr<const content> content_;
    frozen_state records_;
};

} // namespace weft
