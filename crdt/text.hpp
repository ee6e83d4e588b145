#pragma once
#include "crdt/sequence/edit_history.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// The common part of `text` and `list`, as plain values. Every edit names its author. One author must edit
// only one copy; author_of gives the author for a replica. If `told` is given, an edit appends to it the
// bytes that others pass to `take`.
//
//   join    whole states, in any order
//   take    the `told` bytes of others: each author's edits in order, and no edit before its causes
//   cost    see crdt/sequence/sequence.hpp
class shared_sequence {
public:
    // Joins a whole state. The result has the items of both; an item that is deleted in either is deleted.
    void join(const shared_sequence& other) { items_.join(other.items_); }
    // Applies edits of another copy. not_found if an edit comes before its causes; bad_message for bytes that
    // are no edits. After an error the edits before the faulty one stay applied.
    result<void> take(byte_view told);

    [[nodiscard]] std::size_t size() const { return items_.size().points; }
    [[nodiscard]] std::size_t size_utf16() const { return items_.size().units; }
    [[nodiscard]] const sequence& items() const { return items_; }

    result<void> erase(text_index at, std::uint64_t count, byte_writer* told = nullptr);

    // `anchor` makes a place that stays right while others edit. `index` gives its present position.
    [[nodiscard]] result<text_anchor> anchor(text_index at, bool behind = true) const {
        return anchor_at(items_, at, behind);
    }
    [[nodiscard]] std::uint64_t index(text_anchor anchor) const { return index_of(items_, anchor); }

    // Undoes and redoes what a history remembers. False if there is nothing.
    result<bool> undo(author_id by, edit_history& history, byte_writer* told = nullptr);
    result<bool> redo(author_id by, edit_history& history, byte_writer* told = nullptr);
    // Makes an edit by the functions of crdt/sequence/sequence_target.hpp, and remembers it.
    result<void> edit(author_id by, edit_history& history, const edit_history::edit& how,
                      byte_writer* told = nullptr);

    [[nodiscard]] bytes encoded() const;
    bool operator==(const shared_sequence&) const = default;

protected:
    class writer;
    [[nodiscard]] result<void> read(byte_view encoded);

    sequence items_;
};

// Text that many write at once, with formatting and embedded values.
//
//   text mine, theirs;
//   byte_writer told;
//   mine.insert(author_id{1}, 0, "Hello", &told);
//   theirs.take(told.view());                        // theirs.str() == "Hello"
class text : public shared_sequence {
public:
    // Errors: see crdt/sequence/sequence_target.hpp.
    result<void> insert(author_id by, text_index at, std::string_view what,
                        byte_writer* told = nullptr);
    result<void> embed(author_id by, text_index at, const value& what, byte_writer* told = nullptr);
    // Changes the text to `wanted`, and writes only what differs.
    result<void> assign(author_id by, std::string_view wanted, byte_writer* told = nullptr);
    // Gives a part an attribute, or takes it away with null.
    result<void> format(author_id by, text_index at, std::uint64_t count, std::string_view name,
                        const value& content, byte_writer* told = nullptr);

    [[nodiscard]] std::string str() const { return items_.text(); }
    [[nodiscard]] std::vector<text_part> parts() const { return text_parts(items_); }
    [[nodiscard]] static result<text> decoded(byte_view encoded);
    // The `str` of an encoded text, for callers that only read. Many times faster than decoding, and checks
    // less.
    [[nodiscard]] static result<std::string> saved_str(byte_view encoded);
};

// A list of values that many write at once.
class list : public shared_sequence {
public:
    result<void> insert(author_id by, std::uint64_t at, const value& what,
                        byte_writer* told = nullptr);

    [[nodiscard]] std::vector<value> elements() const;
    [[nodiscard]] std::optional<value> at(std::uint64_t position) const;
    [[nodiscard]] static result<list> decoded(byte_view encoded);
};

} // namespace weft
