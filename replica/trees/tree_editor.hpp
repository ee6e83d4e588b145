#pragma once
#include "crdt/tree/outline_edits.hpp"
#include "replica/api/transaction.hpp"
#include "replica/trees/node_move.hpp"
#include "replica/trees/tree_target.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Writes the content of a new node into its document.
using node_writer = std::function<result<void>(document_handle)>;

// Edits a tree in an open transaction. The calls and their errors are those of tree_nodes (find/tree.hpp).
// The transaction's observer is told of each node that is placed, and not of the writes that place it.
class tree_editor {
public:
    tree_editor(transaction& in, std::shared_ptr<kept_outline> tree)
        : t_(in), tree_(std::move(tree)) {}
    // For callers without a handle. It takes the outline that the replica keeps.
    [[nodiscard]] static result<tree_editor> open(transaction& in, const std::string& prefix);

    // With the writes of the transaction. Valid until the next call.
    [[nodiscard]] result<const outline*> now();

    [[nodiscard]] result<void> insert(std::string_view key, const tree_target& where,
                                      const node_writer& content);
    [[nodiscard]] result<void> move(std::string_view key, const tree_target& where);
    [[nodiscard]] result<void> remove(std::string_view key);
    [[nodiscard]] result<void> restore(std::string_view key);

    // What one call of `purge` has done.
    struct purged {
        std::size_t count = 0;
        bool is_complete = true;
    };
    // Deletes a subtree of the trash, leaves first; with the empty key, the whole trash. With `in_part` it
    // stops when the change has a good size, and the caller goes on in the next transaction.
    [[nodiscard]] result<purged> purge(std::string_view key, bool in_part);

    // Puts an existing node at the spot of `to`, which must not lie below it. For an undo.
    [[nodiscard]] result<void> put_back(std::string_view id, const node_place& to,
                                        node_move::kind as);

private:
    // A parent, and an index among its other children.
    struct slot {
        std::string parent;
        std::size_t index = SIZE_MAX;
    };
    struct placing {
        place_write write;
        node_move::kind as = node_move::kind::moved;
    };

    [[nodiscard]] std::string key_of(std::string_view id) const;
    [[nodiscard]] std::string quoted(std::string_view id) const;
    [[nodiscard]] result<std::string_view> id_of(std::string_view key) const;
    // Reads the outline, and gives the id of a node that exists.
    [[nodiscard]] result<std::string_view> find_node(std::string_view key);
    [[nodiscard]] result<slot> slot_of(const tree_target& where, std::string_view id) const;
    [[nodiscard]] result<std::vector<placing>> plan(std::string_view id, const slot& to) const;
    [[nodiscard]] result<placing> plan_at(std::string_view id, std::string_view parent,
                                          child_position position) const;
    [[nodiscard]] result<void> move_to(std::string_view id, const slot& to);
    // Settles the yielded nodes, and writes the places. With `content`, the last of them is of a new node.
    [[nodiscard]] result<void> write_places(const std::vector<placing>& all,
                                            const node_writer* content = nullptr);
    [[nodiscard]] result<void> create(const std::string& key, const node_writer& content);
    [[nodiscard]] result<void> store(const place_write& one);

    transaction& t_;
    std::shared_ptr<kept_outline> tree_;
    const outline* now_ = nullptr;
};

} // namespace weft
