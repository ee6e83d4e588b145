#include "find/tree_view.hpp"

#include "crdt/tree/outline_walk.hpp"
#include "replica/trees/stored_places.hpp"
#include "replica/trees/tree_access.hpp"

#include <algorithm>
#include <utility>

namespace weft {

std::string_view to_string(tree_part part) {
    switch (part) {
        case tree_part::top: return "top";
        case tree_part::trash: return "trash";
        case tree_part::orphans: return "orphans";
    }
    return {};
}

result<tree_part> parse_tree_part(std::string_view name) {
    for (const tree_part one : {tree_part::top, tree_part::trash, tree_part::orphans}) {
        if (to_string(one) == name) return one;
    }
    return fail(errc::invalid_argument, "the part of a tree must be top, trash or orphans, not '" +
                                            std::string(name) + "'");
}

struct tree_view::content {
    outline nodes;
    std::string prefix;

    [[nodiscard]] std::optional<node_entry> entry_of(std::string_view key) const {
        if (key.empty() || !key.starts_with(prefix)) return std::nullopt;
        return nodes.entry_of(key.substr(prefix.size()));
    }
    // The name under which the outline lists the children of a node, or of the top.
    [[nodiscard]] std::optional<std::string_view> as_parent(std::string_view key) const {
        if (key.empty()) return tree_top;
        return entry_of(key) ? std::optional(key.substr(prefix.size())) : std::nullopt;
    }
    [[nodiscard]] std::vector<std::string> keys_of(std::vector<std::string> ids) const {
        for (std::string& one : ids) one.insert(0, prefix);
        return ids;
    }
    [[nodiscard]] std::vector<std::string> children(std::string_view parent, std::size_t first,
                                                    std::size_t count) const {
        std::vector<std::string> out;
        for (const child_node& one :
             nodes.order().children(parent, first, first + std::min(count, SIZE_MAX - first)))
            out.push_back(prefix + one.id);
        return out;
    }
};

tree_view::tree_view(tree_state&& state, std::string prefix)
    : content_(std::make_shared<content>(content{std::move(state.nodes), std::move(prefix)})),
      records_(state.records) {}

result<tree_view> tree_view::of(const frozen_state& state, std::string prefix) {
    auto nodes = read_outline(state.view(), prefix);
    if (!nodes) return fail(nodes.error());
    return tree_view({std::move(*nodes), state}, std::move(prefix));
}

result<tree_view> tree_view::of(transaction& open, std::string prefix) {
    auto now = tree_access::read(open, prefix);
    if (!now) return fail(now.error());
    return tree_view(std::move(*now), std::move(prefix));
}

std::size_t tree_view::size() const { return content_->nodes.size(); }

bool tree_view::contains(std::string_view key) const { return content_->entry_of(key).has_value(); }

std::optional<tree_part> tree_view::part_of(std::string_view key) const {
    const auto entry = content_->entry_of(key);
    if (!entry) return std::nullopt;
    const std::string_view root = content_->nodes.root_of(entry->parent());
    if (root == tree_top) return tree_part::top;
    return root == tree_trash ? tree_part::trash : tree_part::orphans;
}

std::vector<std::string> tree_view::children(std::string_view key, std::size_t first,
                                             std::size_t count) const {
    const auto parent = content_->as_parent(key);
    return parent ? content_->children(*parent, first, count) : std::vector<std::string>();
}

std::size_t tree_view::child_count(std::string_view key) const {
    const auto parent = content_->as_parent(key);
    return parent ? content_->nodes.order().child_count(*parent) : 0;
}

std::string tree_view::parent(std::string_view key) const {
    const auto entry = content_->entry_of(key);
    if (!entry || entry->parent() == tree_top || entry->parent() == tree_trash) return {};
    return content_->prefix + std::string(entry->parent());
}

std::optional<std::size_t> tree_view::index(std::string_view key) const {
    const auto entry = content_->entry_of(key);
    return entry ? std::optional(content_->nodes.order().index_of(*entry)) : std::nullopt;
}

std::vector<tree_row> tree_view::rows(std::string_view key) const {
    return page({.below = std::string(key)}).value_or(std::vector<tree_row>());
}

result<std::vector<tree_row>> tree_view::page(const tree_range& asked) const {
    if (!is_utf8(asked.below) || !is_utf8(asked.after))
        return fail(errc::invalid_argument, "the key of a node is not UTF-8");
    const outline& nodes = content_->nodes;
    const auto parent = content_->as_parent(asked.below);
    if (!parent)
        return fail(errc::not_found,
                    "the node '" + asked.below + "' does not exist, or was purged");
    const tree_part part = asked.below.empty() ? asked.part : tree_part::top;
    outline_walk walk(nodes,
                      part == tree_part::orphans
                          ? std::nullopt
                          : std::optional(part == tree_part::trash ? tree_trash : *parent),
                      asked.levels);
    if (!asked.after.empty()) {
        const auto last = content_->entry_of(asked.after);
        if (!last || !walk.skip_through(last->id()))
            return fail(errc::outdated,
                        "the node '" + asked.after +
                            "' has left these rows: begin with the first page again");
    }
    std::vector<tree_row> out;
    for (; !walk.is_done() && out.size() < asked.count; walk.advance())
        out.push_back({content_->prefix + std::string(walk.id()), walk.depth()});
    return out;
}

std::vector<std::string> tree_view::trash() const {
    return content_->children(tree_trash, 0, SIZE_MAX);
}

std::vector<std::string> tree_view::orphans() const {
    return content_->keys_of(content_->nodes.orphans());
}

std::vector<std::string> tree_view::yielded() const {
    return content_->keys_of(content_->nodes.yielded());
}

bool tree_view::has_same_outline(const tree_view& other) const {
    return content_->prefix == other.content_->prefix && content_->nodes == other.content_->nodes;
}

void tree_view::check_invariants() const { content_->nodes.check_invariants(); }

} // namespace weft
