#pragma once
#include "find/live_change.hpp"
#include "find/tree_view.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

class tree_access;

// One difference of a tree of records. Each applies to the tree as the differences before it have left it.
// `at` is an index among the children of `parent`, and `from` among those of `from_parent`.
//
//   inserted   it has no children yet; they follow
//   moved      its subtree goes with it, and its new parent is never inside that subtree
//   removed    it has no children left
//   changed    its record was written, and it stands where it stood
struct tree_change : live_change {
    std::string parent;      // empty at the top
    std::string from_parent; // equal to `parent` unless it moved
};
// Gets each difference of a tree, in order.
using tree_callback = std::function<void(const tree_change&)>;

// Gives the differences of a tree when it is asked, for a program that polls. Made by tree_nodes::feed.
//
//   cost     about 100 bytes for each node. A call reads only the nodes that have changed
//   threads  one at a time; not inside a transaction
class tree_feed {
public:
    tree_feed(tree_feed&& other) noexcept;
    tree_feed& operator=(tree_feed&& other) noexcept;
    tree_feed(const tree_feed&) = delete;
    tree_feed& operator=(const tree_feed&) = delete;
    ~tree_feed();

    // The differences since the last call. The first call gives each node as `inserted`. After an error
    // nothing is lost: the next call gives these differences, too.
    [[nodiscard]] result<std::vector<tree_change>> take();
    // The same one at a time, so that large packed records are not all in memory at once. Nothing if there is
    // no difference now. Until one with `is_last`, the feed keeps a frozen state.
    [[nodiscard]] result<std::optional<tree_change>> next();

private:
    friend class tree_nodes;
    class state;
    tree_feed(std::shared_ptr<tree_access> of, bool of_trash);

    std::unique_ptr<state> state_;
};

} // namespace weft
