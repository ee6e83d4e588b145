#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace weft {

// Where a node of a tree of records goes. Made by `at_top`, `below`, `before` and `after`.
struct tree_target {
    // What `key` is to the node.
    enum class kind : std::uint8_t { below, before, after };

    kind what = kind::below;
    std::string key = {}; // the parent, or a sibling. With `below`, the empty key is the top
    std::size_t index =
        SIZE_MAX; // with `below`: the node's index afterwards; the end if there are fewer
};

// A node without a parent: the last one, or the one at `index`.
[[nodiscard]] inline tree_target at_top(std::size_t index = SIZE_MAX) { return {.index = index}; }
// A child of `parent`: the last one, or the one at `index`.
[[nodiscard]] inline tree_target below(std::string parent, std::size_t index = SIZE_MAX) {
    return {tree_target::kind::below, std::move(parent), index};
}
// The sibling in front of a node.
[[nodiscard]] inline tree_target before(std::string node) {
    return {tree_target::kind::before, std::move(node)};
}
// The sibling behind a node.
[[nodiscard]] inline tree_target after(std::string node) {
    return {tree_target::kind::after, std::move(node)};
}

} // namespace weft
