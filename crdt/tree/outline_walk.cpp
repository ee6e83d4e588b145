#include "crdt/tree/outline_walk.hpp"

namespace weft {

outline_walk::outline_walk(const outline& tree, std::optional<std::string_view> parent,
                           std::size_t levels)
    : tree_(tree), parent_(parent), levels_(levels) {
    if (parent) {
        add_children(*parent, 0);
    } else if (levels > 0) {
        const std::vector<std::string> orphans = tree.orphans();
        for (auto one = orphans.rbegin(); one != orphans.rend(); ++one)
            left_.push_back({tree.entry_of(*one).value().id(), 0});
    }
}

void outline_walk::add_children(std::string_view parent, std::size_t depth) {
    if (depth >= levels_) return;
    const std::vector<node_entry> all = tree_.order().entries_below(parent);
    for (auto child = all.rbegin(); child != all.rend(); ++child)
        left_.push_back({child->id(), depth});
}

void outline_walk::advance() {
    const waiting visited = left_.back();
    left_.pop_back();
    add_children(visited.id, visited.depth + 1);
}

bool outline_walk::skip_through(std::string_view last) {
    std::vector<std::string_view> way; // up to the first level
    for (auto at = tree_.entry_of(last); at && at->id() != parent_;
         at = tree_.entry_of(at->parent()))
        way.push_back(at->id());
    for (auto next = way.rbegin(); next != way.rend(); ++next) {
        while (!is_done() && id() != *next) left_.pop_back();
        if (is_done()) return false;
        advance();
    }
    return !way.empty();
}

} // namespace weft
