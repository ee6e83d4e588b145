#pragma once
#include "crdt/tree/outline.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A parent, and an index among its children.
struct child_slot {
    std::string parent;
    std::size_t index = 0;

    bool operator==(const child_slot&) const = default;
};

// One node is taken out at `from`, and then put in at `to`. An insertion lacks `from`, and a removal `to`.
struct outline_step {
    std::string id;
    std::optional<child_slot> from;
    std::optional<child_slot> to;
};

// The steps that turn the nodes below `root` in `before` into those in `after`. Insertions and moves come
// first, from the new top downwards: the ancestors of a target are then final, so no step closes a cycle.
// Removals follow, each of a node that has no children left.
//
//   touched   has at least the ids whose stored places differ
//   cost      O(log n) for each step, each touched or yielded node, and each of their ancestors
[[nodiscard]] std::vector<outline_step> steps_between(const outline& before, const outline& after,
                                                      std::string_view root,
                                                      std::span<const std::string> touched);

} // namespace weft
