#pragma once
#include "find/collection.hpp"           // IWYU pragma: export
#include "find/tree_feed.hpp"            // IWYU pragma: export
#include "find/tree_view.hpp"            // IWYU pragma: export
#include "replica/trees/tree_target.hpp" // IWYU pragma: export

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace weft {

class tree_editor;

// A tree of records whose nodes can move: docs/trees.md. This is the part of tree_handle that does not depend
// on the struct. The nodes are the maps whose keys have a prefix, and keys are whole keys. Each call is one
// transaction, unless the handle comes from `in`.
//
//   cost     the first call reads the places of all nodes, and keeps about 170 bytes for each. All handles of
//            a prefix share that. Then an edit is O(depth * log n), and writes one operation
//   threads  every call from any thread, also from callbacks
//   errors   invalid_argument: a key lacks the prefix. not_found: a node does not exist, or a target is in
//            the trash. not_here_yet: before the first state. over_limit: beyond limits::tree_nodes_max
class tree_nodes {
public:
    tree_nodes(const replica& area, std::string prefix);

    // Creates a document, lets `content` write into it, and places it. invalid_argument if the key exists,
    // also in the trash, or if `content` writes anything else.
    result<void> insert_with(std::string_view key,
                             const std::function<result<void>(document_handle)>& content,
                             const tree_target& where = at_top()) const;
    // Gives a node another parent, or another index. Its subtree goes with it, also out of the trash.
    // invalid_argument if the target lies in that subtree.
    result<void> move(std::string_view key, const tree_target& where) const;
    // Moves a node to the trash, with its subtree. Collections and SQL show their records until `purge`.
    result<void> remove(std::string_view key) const;
    // Moves a removed node back to where it was. It goes to the top if that place is gone, and so does an
    // orphan, or a descendant of either. A node below the top stays where it is.
    result<void> restore(std::string_view key) const;
    // Deletes the records of a node in the trash and of its subtree, and gives their number. A large subtree
    // takes several transactions, leaves first. invalid_argument if the node is not in the trash. A purge is
    // final, so a transaction of an undo_stack refuses it with wrong_type.
    result<std::size_t> purge(std::string_view key) const;
    // Purges all nodes in the trash.
    result<std::size_t> empty_trash() const;

    // The tree now. Inside a transaction it has that transaction's writes.
    [[nodiscard]] result<tree_view> view() const;
    // Calls `callback` with each node below the top as `inserted`, and then with each difference. Otherwise
    // as live_result::on_change. Before the first state has come, it waits for it.
    [[nodiscard]] result<scoped_subscription> on_change(tree_callback callback) const;
    // The same for the nodes in the trash. The empty parent then stands for the trash.
    [[nodiscard]] result<scoped_subscription> on_trash_change(tree_callback callback) const;
    // The differences of `on_change`, or of `on_trash_change`, for a program that polls.
    [[nodiscard]] tree_feed feed(bool of_trash = false) const;

    // A handle whose edits are part of `open`, and which fails with `closed` once that has ended. An edit
    // that is refused fails the whole transaction.
    [[nodiscard]] tree_nodes in(transaction& open) const;
    // What the keys of all nodes begin with.
    [[nodiscard]] const std::string& prefix() const;

private:
    struct open_transaction {
        transaction* which;
        access_ref while_open;
    };

    [[nodiscard]] result<void> edit(const std::function<result<void>(tree_editor&)>& change) const;
    [[nodiscard]] result<std::size_t> purge_subtree(std::string_view key) const;
    [[nodiscard]] result<scoped_subscription> follow(bool of_trash, tree_callback callback) const;

    std::shared_ptr<tree_access> access_;
    object_scope keeps_area_;
    std::optional<open_transaction> open_;
};

// A tree whose nodes are structs. Given by replica::tree.
//
//   auto scene = r.tree<part>("part:");
//   scene.insert("part:body", {"Body"});
//   scene.insert("part:arm", {"Arm"}, weft::below("part:body"));
//   scene.move("part:arm", weft::at_top());
template <has_fields Struct>
class tree_handle : public tree_nodes {
public:
    // Creates the record, and places it. invalid_argument if the key exists, also in the trash.
    result<void> insert(std::string_view key, const Struct& content,
                        const tree_target& where = at_top()) const {
        return insert_with(key, [&](document_handle fresh) { return fresh.put(content); }, where);
    }
    // The records of all nodes, also of removed ones. A `put` or `update` leaves a node where it is. Inside a
    // transaction, write them through t.remove_wins_map(key).
    [[nodiscard]] const collection_handle<Struct>& records() const& WEFT_BORROWED {
        return records_;
    }
    [[nodiscard]] collection_handle<Struct> records() && { return std::move(records_); }
    // As tree_nodes::in.
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): it keeps the type of the records
    [[nodiscard]] tree_handle in(transaction& open) const {
        return {tree_nodes::in(open), records_};
    }

private:
    friend class replica;
    tree_handle(tree_nodes nodes, collection_handle<Struct> records)
        : tree_nodes(std::move(nodes)), records_(std::move(records)) {}

    collection_handle<Struct> records_;
};

template <has_fields Struct>
tree_handle<Struct> replica::tree(std::string prefix) const {
    return {tree_nodes(*this, prefix), documents<Struct>(prefix)};
}

} // namespace weft
