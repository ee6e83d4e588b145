#pragma once
#include "base/ordered_map.hpp"
#include "crdt/tree/child_order.hpp"
#include "crdt/tree/node_place.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// What a record holds in place_field.
struct stored_node {
    std::string id;
    std::optional<value> places; // nothing if the record is gone; null if it lacks the field
};

// The tree that readers see in the stored places of some records. It is a function of these values alone,
// whatever the order in which they came.
//
//   cycles   while there is one, its node with the highest rank and id *yields*: it steps back to its former
//            place, and at last to the top
//   orphans  a node whose parent is missing stays below that missing id
//   cost     `update`: O(log n) for each changed or yielded node, and for each of their ancestors. About 170
//            bytes for each node. Nothing recurses
//   copy     O(1); copies are independent, also in other threads. Views are valid until the next `update`
class outline {
public:
    void update(std::span<const stored_node> changed);

    [[nodiscard]] std::size_t size() const { return nodes_.size(); }
    [[nodiscard]] bool contains(std::string_view id) const { return find(id) != nullptr; }
    [[nodiscard]] const child_order& order() const { return order_; }
    // Where the node stands; nothing if there is no such node.
    [[nodiscard]] std::optional<node_entry> entry_of(std::string_view id) const;
    // The place where an existing node stands, and its former ones. None if it stands at the default place.
    [[nodiscard]] std::vector<node_place> places_of(std::string_view id) const;
    // The first of these, or the default.
    [[nodiscard]] node_place place_of(std::string_view id) const;

    // The first parent above `start` that is no node: tree_top, tree_trash, or a missing id. That is `start`
    // itself if it is no node. O(depth).
    [[nodiscard]] std::string_view root_of(std::string_view start) const;
    // The highest rank of `start` and its ancestors. Nothing if `barred` is `start` or above it. O(depth).
    [[nodiscard]] std::optional<std::int64_t> highest_rank_above(std::string_view start,
                                                                 std::string_view barred) const;

    // These three give ids in ascending order. `orphans` is O(n).
    [[nodiscard]] std::vector<std::string> ids() const;
    [[nodiscard]] std::vector<std::string> orphans() const;
    [[nodiscard]] const std::vector<std::string>& yielded() const { return yielded_; }

    // Whether both have the same nodes at the same places.
    bool operator==(const outline& other) const;
    void check_invariants() const;

private:
    class cycle_breaker;
    struct node {
        value stored;
        std::int64_t rank = 0;
        child_key entry;          // a node_entry
        std::uint8_t skipped = 0; // how many places it has yielded

        static constexpr bool trivially_relocatable = true;
        [[nodiscard]] std::string_view parent() const { return node_entry(entry.name()).parent(); }
    };

    [[nodiscard]] const node* find(std::string_view id) const {
        return nodes_.find(child_ref{id, {}});
    }
    void erase(std::string_view id);
    void stand(std::string_view id, value stored, std::uint8_t skipped);
    [[nodiscard]] bool is_in_cycle(std::string_view id) const;
    void break_cycles(const std::vector<std::string>& suspects);

    ordered_map<child_key, node, child_less> nodes_;
    child_order order_;
    std::vector<std::string> yielded_;
    // The leaf that the last update has added, with its root_of. So a long chain is built in linear time.
    struct rooted_leaf {
        std::string id;
        std::string root;
    };
    std::optional<rooted_leaf> newest_leaf_;
};

} // namespace weft
