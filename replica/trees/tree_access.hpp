#pragma once
#include "replica/api/touch_feed.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/trees/tree_editor.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

// A tree and its records at one moment.
struct tree_state {
    outline nodes;
    frozen_state records;
    touched_keys touched = {};
};

// Reads and edits the tree of one prefix under its replica's lock, for the handles of find/tree.hpp. From any
// thread. It keeps the outline from its first call on.
class tree_access {
public:
    using edit = std::function<result<void>(tree_editor&)>;

    tree_access(const replica& area, std::string prefix);

    [[nodiscard]] const weak_replica& of() const { return of_; }
    [[nodiscard]] const std::string& prefix() const { return prefix_; }

    // Gives the replica, whose outline then has little left to read under the lock, and keeps its area open.
    [[nodiscard]] result<std::shared_ptr<replica>> prepare();
    // `feed`, if given, is taken at the same moment, and only if there is no error.
    [[nodiscard]] result<tree_state> read(touch_feed* feed = nullptr);
    // The tree of any prefix, with the writes of that transaction.
    [[nodiscard]] static result<tree_state> read(transaction& open, const std::string& prefix);
    // The part of a transaction that belongs to this area. An error if it has none.
    [[nodiscard]] result<transaction*> part_of(transaction& open) const;
    // In a transaction of its own.
    [[nodiscard]] result<void> write(const edit& change);
    // In the part of `open` that belongs to this area. An error fails that transaction.
    [[nodiscard]] result<void> write(transaction& open, const edit& change);

private:
    [[nodiscard]] result<std::shared_ptr<kept_outline>> outline_in(core& locked);

    const weak_replica of_;
    const std::string area_;
    const std::string prefix_;
    std::shared_ptr<kept_outline> kept_; // guarded by the replica's lock
};

} // namespace weft
