#pragma once
#include "base/limits.hpp"
#include "crdt/tree/outline.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/types/memory_budget.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

// Reads the outline of a tree from a state. Its nodes are the maps whose keys have the prefix. Of a packed
// record, only the field with its places is decoded.
namespace weft {

// The places in a map, read as any string field is. Null if it has none.
[[nodiscard]] value places_in(const map_view& map, std::string_view key,
                              const conflict_index& rules);

// How large an outline may get.
struct outline_limits {
    std::size_t nodes_max = limits::tree_nodes_max;
    const memory_budget* budget = nullptr; // a large outline must fit into what is left of it
};

// over_limit if a tree has more than `nodes_max` nodes.
[[nodiscard]] result<void> check_tree_size(std::string_view prefix, std::size_t nodes,
                                           std::size_t nodes_max = limits::tree_nodes_max);
// Reads all nodes. Errors: as check_tree_size, over_budget, and those of a block that cannot be read.
[[nodiscard]] result<outline> read_outline(const state_view& now, std::string_view prefix,
                                           outline_limits most = {});
// Reads some nodes again. After an error `tree` is as it was.
[[nodiscard]] result<void> read_nodes(const state_view& now, std::string_view prefix,
                                      std::span<const std::string> ids, outline& tree);

} // namespace weft
