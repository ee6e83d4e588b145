#pragma once
#include "crdt/tree/node_place.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace weft {

class kept_outline;

// What an undo_stack remembers of a write that has placed one node of a tree.
struct node_move {
    enum class kind : std::uint8_t {
        moved,
        renumbered, // to make room for another node
        inserted,   // it has no `before`: its undo takes the node to the trash
        withdrawn,  // the undo of an insertion, whose own undo is an insertion again
    };

    std::shared_ptr<kept_outline> tree;
    node_place before;
    node_place after;
    kind what = kind::moved;
    bool was_in_trash = false;              // `before` was, so it may be now
    bool was_orphan = false;                // the parent of `before` was missing, so it may be now
    std::uint64_t content_hash = 0;         // of an inserted or withdrawn node, without its place
    std::vector<std::string> children = {}; // the orphans that named an inserted node before
};

} // namespace weft
