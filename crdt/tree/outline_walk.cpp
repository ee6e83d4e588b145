#include "crdt/tree/outline_walk.hpp"

#include <algorithm>

namespace weft {

outline_walk::outline_walk(const outline& tree, std::optional<std::string_view> parent,
                           std::size_t levels)
    : tree_(tree), parent_(parent), levels_(levels) {
    if (levels == 0) return;
    if (!parent) orphans_ = tree.orphans();
    if (const auto first = parent             ? tree.order().first_child(*parent)
                           : orphans_.empty() ? std::nullopt
                                              : tree.entry_of(orphans_.front()))
        way_.push_back(*first);
}

std::optional<node_entry> outline_walk::orphan_after(std::string_view id) const {
    const auto next = std::ranges::upper_bound(orphans_, id, std::less<>());
    return next == orphans_.end() ? std::nullopt : tree_.entry_of(*next);
}

void outline_walk::advance() {
    auto next = way_.size() < levels_ ? tree_.order().first_child(id()) : std::nullopt;
    while (!next && !way_.empty()) {
        next =
            !parent_ && depth() == 0 ? orphan_after(id()) : tree_.order().next_sibling(way_.back());
        way_.pop_back();
    }
    if (next) way_.push_back(*next);
}

bool outline_walk::skip_through(std::string_view last) {
    way_.clear();
    for (auto at = tree_.entry_of(last); at && at->id() != parent_;
         at = tree_.entry_of(at->parent()))
        way_.push_back(*at);
    std::ranges::reverse(way_);
    const bool is_met =
        !way_.empty() && way_.size() <= levels_ &&
        (parent_ ? way_.front().parent() == *parent_
                 : std::ranges::binary_search(orphans_, way_.front().id(), std::less<>()));
    if (is_met) advance();
    return is_met;
}

} // namespace weft
