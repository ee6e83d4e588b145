#include "crdt/tree/outline_edits.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

// The children of a parent without the node that is being placed.
class other_children {
public:
    other_children(const outline& tree, std::string_view id, std::string_view parent)
        : order_(tree.order()), parent_(parent), size_(order_.child_count(parent)) {
        const auto own = tree.entry_of(id);
        if (!own || own->parent() != parent) return;
        own_index_ = order_.index_of(*own);
        --size_;
    }

    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::size_t own_index() const { return own_index_; }
    [[nodiscard]] std::vector<child_node> between(std::size_t first, std::size_t end) const {
        const bool has_own = first <= own_index_ && own_index_ < end;
        std::vector<child_node> out = order_.children(
            parent_, first > own_index_ ? first + 1 : first, end > own_index_ ? end + 1 : end);
        if (has_own) out.erase(out.begin() + static_cast<std::ptrdiff_t>(own_index_ - first));
        return out;
    }

private:
    const child_order& order_;
    std::string_view parent_;
    std::size_t size_;
    std::size_t own_index_ = SIZE_MAX; // if the node is a child of this parent
};

// The siblings from `reach` in front of an index to `reach` behind it, and their two neighbours.
class child_window {
public:
    child_window(const other_children& of, std::size_t index, std::size_t reach)
        : has_left_(index > reach), has_right_(index + reach < of.size()),
          in_front_(std::min(index, reach)),
          all_(of.between(has_left_ ? index - reach - 1 : 0,
                          has_right_ ? index + reach + 1 : of.size())) {}

    [[nodiscard]] child_gap gap() const {
        return {has_left_ ? &all_.front() : nullptr, has_right_ ? &all_.back() : nullptr};
    }
    [[nodiscard]] std::optional<planned_position> renumber(replica_id writer) const {
        std::vector<child_node> inside(all_.begin() + (has_left_ ? 1 : 0),
                                       all_.end() - (has_right_ ? 1 : 0));
        std::vector<child_position> fresh = positions_between(gap(), writer, inside.size() + 1);
        if (fresh.empty()) return std::nullopt;
        for (std::size_t at = 0; at < inside.size(); ++at)
            inside[at].position = std::move(fresh[at < in_front_ ? at : at + 1]);
        return planned_position{std::move(fresh[in_front_]), std::move(inside)};
    }

private:
    bool has_left_;
    bool has_right_;
    std::size_t in_front_; // of the index, without the neighbour
    std::vector<child_node> all_;
};

} // namespace

std::vector<place_write> plan_settling(const outline& tree) {
    std::vector<place_write> out;
    for (const std::string& id : tree.yielded()) {
        if (out.size() == limits::settled_nodes_max) break;
        out.push_back({id, tree.places_of(id), true});
    }
    return out;
}

std::optional<place_write> plan_place(const outline& tree, std::string_view id,
                                      std::string_view parent, child_position position,
                                      std::int64_t now_ms) {
    place_write out{std::string(id), {}};
    node_place fresh{std::string(parent), std::move(position)};
    if (!tree.contains(id)) {
        // Orphans may name the new node as their parent.
        if (tree.root_of(parent) == id) return std::nullopt;
        out.places.push_back(std::move(fresh));
        return out;
    }
    out.places = tree.places_of(id);
    if (out.places.empty()) out.places.emplace_back();
    if (out.places.front().parent == parent) {
        out.places.front().position = std::move(fresh.position);
        return out;
    }
    const auto seen = tree.highest_rank_above(parent, id);
    if (!seen) return std::nullopt;
    fresh.rank =
        std::min(std::max({now_ms, *seen + 1, out.places.front().rank + 1}), place_rank_max);
    if (out.places.size() == places_max) out.places.pop_back();
    out.places.insert(out.places.begin(), std::move(fresh));
    return out;
}

planned_position plan_position(const outline& tree, std::string_view id, std::string_view parent,
                               std::size_t index, replica_id writer) {
    if (index == SIZE_MAX) { // the usual case needs no counting
        const auto last = tree.order().last_child(parent);
        const child_node left = last ? last->child() : child_node();
        if (last && left.id == id) return {left.position};
        if (auto found = position_between({last ? &left : nullptr, nullptr}, writer))
            return {std::move(*found)};
    }
    const other_children others(tree, id, parent);
    index = std::min(index, others.size());
    if (index == others.own_index()) return {tree.place_of(id).position};
    if (auto found = position_between(child_window(others, index, 0).gap(), writer))
        return {std::move(*found)};
    // This ends: a window with all siblings has no neighbours, and so has room.
    for (std::size_t reach = 1;; reach *= 2) {
        if (auto found = child_window(others, index, reach).renumber(writer))
            return std::move(*found);
    }
}

} // namespace weft
