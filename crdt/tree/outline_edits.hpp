#pragma once
#include "crdt/tree/outline.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What a writer stores to change an outline. Nothing here changes the outline itself.
namespace weft {

// The new content of one node's place_field.
struct place_write {
    std::string id;
    std::vector<node_place> places;
    bool is_quiet = false; // as in encode_places
};

// Stores where the yielded nodes stand. Every edit writes this first, because it may open their cycles, and
// they would then jump to the places that they have lost. It takes at most limits::settled_nodes_max, so that
// no number of cycles can make an edit too large.
[[nodiscard]] std::vector<place_write> plan_settling(const outline& tree);

// Puts the node `id`, which may be new, at a given position. Nothing if it would be below itself. A move gets
// the time as its rank, raised above the ranks of the node and its new ancestors, so that it yields to the
// moves that it has seen, whatever the clocks say.
[[nodiscard]] std::optional<place_write> plan_place(const outline& tree, std::string_view id,
                                                    std::string_view parent,
                                                    child_position position, std::int64_t now_ms);

// A position for a node, and the siblings that have to be renumbered for it. Mostly there are none.
struct planned_position {
    child_position position;
    std::vector<child_node> renumbered = {};
};
// Finds room for `id` among the children of `parent`. `index` counts the other children that come before it,
// and is cut to their number. A node that is there already keeps its position.
[[nodiscard]] planned_position plan_position(const outline& tree, std::string_view id,
                                             std::string_view parent, std::size_t index,
                                             replica_id writer);

} // namespace weft
