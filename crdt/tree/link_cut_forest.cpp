#include "crdt/tree/link_cut_forest.hpp"

#include "base/check.hpp"

namespace weft {

link_cut_forest::vertex link_cut_forest::add() {
    const auto fresh = static_cast<vertex>(all_.size());
    all_.push_back({.heaviest = fresh});
    return fresh;
}

bool link_cut_forest::is_splay_top(vertex which) const {
    const vertex up = all_[which].up;
    return up == none || (all_[up].down[0] != which && all_[up].down[1] != which);
}

void link_cut_forest::recount(vertex which) {
    vertex heaviest = which;
    for (const vertex child : all_[which].down) {
        if (child != none && all_[all_[child].heaviest].own > all_[heaviest].own)
            heaviest = all_[child].heaviest;
    }
    all_[which].heaviest = heaviest;
}

// Moves a vertex above its parent in the splay tree.
void link_cut_forest::rotate(vertex which) {
    const vertex parent = all_[which].up;
    const vertex grandparent = all_[parent].up;
    const std::size_t side = all_[parent].down[1] == which ? 1 : 0;
    if (!is_splay_top(parent))
        all_[grandparent].down[all_[grandparent].down[1] == parent ? 1 : 0] = which;
    all_[which].up = grandparent;
    const vertex inner = std::exchange(all_[which].down[1 - side], parent);
    all_[parent].down[side] = inner;
    if (inner != none) all_[inner].up = parent;
    all_[parent].up = which;
    all_[which].heaviest = all_[parent].heaviest; // it has the subtree that its parent had
    recount(parent);
}

void link_cut_forest::splay(vertex which) {
    while (!is_splay_top(which)) {
        if (const vertex parent = all_[which].up; !is_splay_top(parent)) {
            const bool is_straight =
                (all_[parent].down[1] == which) == (all_[all_[parent].up].down[1] == parent);
            rotate(is_straight ? parent : which);
        }
        rotate(which);
    }
}

void link_cut_forest::expose(vertex which) {
    for (vertex at = which, lower = none; at != none; lower = std::exchange(at, all_[at].up)) {
        splay(at);
        all_[at].down[1] = lower;
        recount(at);
    }
    splay(which);
}

void link_cut_forest::link(vertex root, vertex parent) {
    expose(root);
    WEFT_CHECK(all_[root].down[0] == none);
    expose(parent);
    all_[root].up = parent;
}

void link_cut_forest::cut(vertex child) {
    expose(child);
    const vertex upper = std::exchange(all_[child].down[0], none);
    WEFT_CHECK(upper != none);
    all_[upper].up = none;
    recount(child);
}

void link_cut_forest::set_weight(vertex which, weight fresh) {
    splay(which);
    all_[which].own = std::move(fresh);
    recount(which);
}

link_cut_forest::vertex link_cut_forest::root_of(vertex start) {
    expose(start);
    vertex root = start;
    while (all_[root].down[0] != none) root = all_[root].down[0];
    splay(root);
    return root;
}

link_cut_forest::vertex link_cut_forest::heaviest_above(vertex start) {
    expose(start);
    return all_[start].heaviest;
}

} // namespace weft
