#include "crdt/tree/outline_steps.hpp"

#include <algorithm>
#include <tuple>
#include <unordered_map>
#include <utility>

namespace weft {
namespace {

struct shown_node {
    std::size_t depth;
    node_entry entry;
};

// The part of an outline that lies below one root.
class shown_part {
public:
    shown_part(const outline& tree, std::string_view root) : tree_(tree), depths_{{root, 0}} {}

    [[nodiscard]] const outline& tree() const { return tree_; }

    // Nothing unless it is a node of this part. `id` must outlive this object.
    [[nodiscard]] std::optional<shown_node> find(std::string_view id) {
        std::vector<std::string_view> way;
        std::optional<std::size_t> depth;
        for (std::string_view at = id;;) {
            if (const auto known = depths_.find(at); known != depths_.end()) {
                depth = known->second;
                break;
            }
            const auto entry = tree_.entry_of(at);
            if (!entry) break;
            way.push_back(std::exchange(at, entry->parent()));
        }
        for (; !way.empty(); way.pop_back()) depths_[way.back()] = depth ? ++*depth : depth;
        const auto entry = tree_.entry_of(id);
        return depth && entry ? std::optional(shown_node{*depth, *entry}) : std::nullopt;
    }

    // Adds the descendants of `nodes` that stand in `other` as they do here, and so come or go with them.
    void add_descendants(std::vector<shown_node>& nodes, const outline& other) const {
        for (std::size_t next = 0; next < nodes.size(); ++next) {
            const shown_node parent = nodes[next];
            for (const node_entry child : tree_.order().entries_below(parent.entry.id())) {
                if (other.entry_of(child.id()) == child) nodes.push_back({parent.depth + 1, child});
            }
        }
    }

private:
    const outline& tree_;
    std::unordered_map<std::string_view, std::optional<std::size_t>> depths_;
};

bool is_above_or_before(const shown_node& one, const shown_node& other) {
    return std::tuple(one.depth, one.entry.text()) < std::tuple(other.depth, other.entry.text());
}

// The lists of children that a follower has between two steps.
class step_mirror {
public:
    explicit step_mirror(const outline& before) : before_(before), order_(before.order()) {}

    // The follower has never seen the children that this node had while it was outside.
    void forget_children(std::string_view parent) {
        for (const node_entry child : before_.order().entries_below(parent)) order_.erase(child);
    }
    child_slot take_out(node_entry old) {
        order_.erase(old);
        return {std::string(old.parent()), order_.index_of(old)};
    }
    child_slot put_in(node_entry fresh) {
        order_.insert(fresh);
        return {std::string(fresh.parent()), order_.index_of(fresh)};
    }

private:
    const outline& before_;
    child_order order_;
};

std::vector<std::string_view> misplaced_ids(const outline& before, const outline& after,
                                            std::span<const std::string> touched) {
    std::vector<std::string_view> out(touched.begin(), touched.end());
    for (const outline* one : {&before, &after})
        out.insert(out.end(), one->yielded().begin(), one->yielded().end());
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    std::erase_if(out,
                  [&](std::string_view id) { return before.entry_of(id) == after.entry_of(id); });
    return out;
}

} // namespace

std::vector<outline_step> steps_between(const outline& before, const outline& after,
                                        std::string_view root,
                                        std::span<const std::string> touched) {
    shown_part old_part(before, root);
    shown_part new_part(after, root);
    std::vector<shown_node> arriving;
    std::vector<shown_node> moving;
    std::vector<shown_node> leaving;
    for (const std::string_view id : misplaced_ids(before, after, touched)) {
        const auto old = old_part.find(id);
        if (const auto fresh = new_part.find(id)) {
            (old ? moving : arriving).push_back(*fresh);
        } else if (old) {
            leaving.push_back(*old);
        }
    }
    new_part.add_descendants(arriving, before);
    old_part.add_descendants(leaving, after);

    step_mirror mirror(before);
    for (const shown_node& one : arriving) mirror.forget_children(one.entry.id());
    arriving.insert(arriving.end(), moving.begin(), moving.end());
    std::ranges::sort(arriving, is_above_or_before);
    std::sort(leaving.rbegin(), leaving.rend(), is_above_or_before);

    std::vector<outline_step> out;
    for (const shown_node& one : arriving) {
        outline_step step{std::string(one.entry.id()), {}, {}};
        if (const auto old = old_part.find(one.entry.id())) step.from = mirror.take_out(old->entry);
        step.to = mirror.put_in(one.entry);
        if (step.from != step.to) out.push_back(std::move(step));
    }
    for (const shown_node& one : leaving)
        out.push_back({std::string(one.entry.id()), mirror.take_out(one.entry), {}});
    return out;
}

} // namespace weft
