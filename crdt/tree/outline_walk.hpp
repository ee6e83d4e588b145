#pragma once
#include "crdt/tree/outline.hpp"

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace weft {

// Visits a part of an outline, each node in front of its descendants. It borrows the outline.
class outline_walk {
public:
    // Begins with the children of `parent`, or without one with the orphans, and goes so many levels deep.
    outline_walk(const outline& tree, std::optional<std::string_view> parent, std::size_t levels);

    [[nodiscard]] bool is_done() const { return left_.empty(); }
    [[nodiscard]] std::string_view id() const { return left_.back().id; }
    [[nodiscard]] std::size_t depth() const { return left_.back().depth; }
    void advance();
    // From the beginning: goes behind that node, without visiting the subtrees in front of it. False if the
    // walk would not meet it.
    [[nodiscard]] bool skip_through(std::string_view last);

private:
    struct waiting {
        std::string_view id;
        std::size_t depth;
    };

    void add_children(std::string_view parent, std::size_t depth);

    const outline& tree_;
    std::optional<std::string_view> parent_;
    std::size_t levels_;
    std::vector<waiting> left_; // the next one is last
};

} // namespace weft
