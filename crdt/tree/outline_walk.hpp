#pragma once
#include "crdt/tree/outline.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Visits a part of an outline, each node in front of its descendants. It borrows the outline.
//
//   cost    a step: O(log n). The beginning among orphans: O(n)
class outline_walk {
public:
    // Begins with the children of `parent`, or without one with the orphans, and goes so many levels deep.
    outline_walk(const outline& tree, std::optional<std::string_view> parent, std::size_t levels);

    [[nodiscard]] bool is_done() const { return way_.empty(); }
    [[nodiscard]] std::string_view id() const { return way_.back().id(); }
    [[nodiscard]] std::size_t depth() const { return way_.size() - 1; }
    void advance();
    // From the beginning: goes behind that node, without visiting the subtrees in front of it. False if the
    // walk would not meet it.
    [[nodiscard]] bool skip_through(std::string_view last);

private:
    [[nodiscard]] std::optional<node_entry> orphan_after(std::string_view id) const;

    const outline& tree_;
    std::optional<std::string_view> parent_;
    std::size_t levels_;
    std::vector<std::string> orphans_; // sorted; only without `parent_`
    std::vector<node_entry> way_;      // from the first level to the present node
};

} // namespace weft
