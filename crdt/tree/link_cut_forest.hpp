#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// Rooted trees that are joined and split, and the heaviest vertex on the way to a root. With it, nested
// cycles are broken without walking their common part again and again.
//
//   cost    each call: O(log n), amortized. Nothing recurses
//   source  Sleator, Tarjan, "Self-adjusting binary search trees", JACM 1985, section 6
class link_cut_forest {
public:
    using vertex = std::uint32_t;
    using weight = std::pair<std::int64_t, std::string>;

    // Adds a tree of one vertex. Vertices are numbered from 0.
    vertex add();
    // Hangs the root of one tree below a vertex of another tree.
    void link(vertex root, vertex parent);
    // Makes a vertex that has a parent a root.
    void cut(vertex child);
    void set_weight(vertex which, weight fresh);

    [[nodiscard]] vertex root_of(vertex start);
    // Of the vertices from `start` up to its root, with both.
    [[nodiscard]] vertex heaviest_above(vertex start);

private:
    static constexpr vertex none = UINT32_MAX;
    // Each path of the forest is one splay tree, with its upper end on the left.
    struct splay_node {
        weight own = {};
        vertex heaviest = none; // in its splay subtree
        vertex up = none;       // in its splay tree; at the top of that, the parent of the path
        std::array<vertex, 2> down = {none, none};
    };

    [[nodiscard]] bool is_splay_top(vertex which) const;
    void recount(vertex which);
    void rotate(vertex which);
    void splay(vertex which);
    // Makes the way from the root to `which` one path, with `which` at the top of its splay tree.
    void expose(vertex which);

    std::vector<splay_node> all_;
};

} // namespace weft
