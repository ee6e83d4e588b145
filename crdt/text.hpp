#pragma once
#include "crdt/sequence/edit_history.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// The common part of `text` and `list`, as plain values. Every edit names its author. One author must edit
// only one copy, so take a new author after each load of a save. If `edits` is given, an edit appends to it
// the bytes that others pass to `take`.
//
//   join    whole states, in any order
//   take    the `edits` of others: each author's edits in order, and no edit before its causes
//   cost    see crdt/sequence/sequence.hpp
class shared_sequence {
public:
    // Joins a whole state. The result has the items of both; an item that is deleted in either is deleted.
    void join(const shared_sequence& other) { items_.join(other.items_); }
    // The same with a check: dot_reused, and no change, if one author has made different edits in both.
    result<void> try_join(const shared_sequence& other);
    // Applies edits of another copy. not_found if an edit comes before its causes; bad_message for bytes that
    // are no edits; dot_reused as in try_join. After an error the edits before the faulty one stay applied.
    result<void> take(byte_view edits);

    [[nodiscard]] std::size_t size() const { return items_.size().points; }
    // The size in UTF-16 units. `size` counts code points, or elements.
    [[nodiscard]] std::size_t size_utf16() const { return items_.size().units; }
    // The items with their ids, deleted ones too.
    [[nodiscard]] const sequence& items() const { return items_; }

    // Deletes `count` characters or elements from `at` on. `count` is in the unit of `at`.
    result<void> erase(text_index at, std::uint64_t count, byte_writer* edits = nullptr);

    // `anchor` makes a place that stays right while others edit. `index` gives its present position.
    [[nodiscard]] result<text_anchor> anchor(text_index at, bool behind = true) const {
        return anchor_at(items_, at, behind);
    }
    [[nodiscard]] std::uint64_t index(text_anchor anchor) const { return index_of(items_, anchor); }

    // Undoes and redoes what a history remembers. False if there is nothing.
    result<bool> undo(author_id by, edit_history& history, byte_writer* edits = nullptr);
    // Makes the edit again that was undone last. False if there is none.
    result<bool> redo(author_id by, edit_history& history, byte_writer* edits = nullptr);
    // Makes an edit by the functions of crdt/sequence/sequence_target.hpp, and remembers it.
    result<void> edit(author_id by, edit_history& history, const edit_history::edit& how,
                      byte_writer* edits = nullptr);

    // The whole state as bytes, for text::decoded or list::decoded.
    [[nodiscard]] bytes encoded() const;
    bool operator==(const shared_sequence&) const = default;

protected:
    class writer;
    // Fills an empty sequence from what `encoded` gave. bad_message for other bytes.
    [[nodiscard]] result<void> read(byte_view encoded);

    sequence items_;
};

// Text that many write at once, with formatting and embedded values.
//
//   text mine, theirs;
//   byte_writer edits;
//   mine.insert(author_id{1}, 0, "Hello", &edits);
//   theirs.take(edits.view());                        // theirs.str() == "Hello"
class text : public shared_sequence {
public:
    // Errors: see crdt/sequence/sequence_target.hpp.
    result<void> insert(author_id by, text_index at, std::string_view what,
                        byte_writer* edits = nullptr);
    // Inserts a value, such as a reference to an image. It takes one position.
    result<void> embed(author_id by, text_index at, const value& what,
                       byte_writer* edits = nullptr);
    // Changes the text to `wanted`, and writes only what differs.
    result<void> assign(author_id by, std::string_view wanted, byte_writer* edits = nullptr);
    // Gives a part an attribute, or takes it away with null.
    result<void> format(author_id by, text_index at, std::uint64_t count, std::string_view name,
                        const value& content, byte_writer* edits = nullptr);

    // The text as UTF-8. U+FFFC stands for each embedded value.
    [[nodiscard]] std::string str() const { return items_.text(); }
    // The text with its formatting, cut wherever that changes or something is embedded.
    [[nodiscard]] std::vector<text_part> parts() const { return text_parts(items_); }
    // Reads what `encoded` gave. bad_message for other bytes.
    [[nodiscard]] static result<text> decoded(byte_view encoded);
    // The `str` of an encoded text, for callers that only read. Many times faster than decoding, and checks
    // less.
    [[nodiscard]] static result<std::string> saved_str(byte_view encoded);
};

// A list of values that many write at once.
class list : public shared_sequence {
public:
    // Inserts in front of position `at`. invalid_argument if that is greater than the size.
    result<void> insert(author_id by, std::uint64_t at, const value& what,
                        byte_writer* edits = nullptr);

    [[nodiscard]] std::vector<value> elements() const; // a copy, in order
    // Nothing if the position is behind the last element.
    [[nodiscard]] std::optional<value> at(std::uint64_t position) const;
    // Reads what `encoded` gave. bad_message for other bytes.
    [[nodiscard]] static result<list> decoded(byte_view encoded);
};

} // namespace weft
