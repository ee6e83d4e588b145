#pragma once
#include "base/counted_pointer.hpp"
#include "crdt/dot_store.hpp"
#include "crdt/sequence/sequence_edit.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace weft {

// The visible effect of an operation. At position `at`, `erased` code points or elements are removed and then
// `inserted` ones are added; or `formatted` ones get new attributes. In a list of changes, each lies behind
// the one before, and its position counts the earlier changes as made.
struct shown_change {
    std::uint32_t at = 0;
    std::uint32_t erased = 0;
    std::uint32_t inserted = 0;
    std::uint32_t formatted = 0;
    // For formatted items: the attributes that they get; null removes one. For inserted items: the attributes
    // in which they differ from the item in front of them.
    text_attributes attributes = {};

    bool operator==(const shown_change&) const = default;
};

// The visible effect of the last operation on a text or list.
struct shown_effect {
    // The effect of a paired mark may take a pass over the text, so it is left out unless it is wanted.
    bool is_wanted = true;
    // Nothing if it was left out, or cannot be given in order.
    std::optional<std::vector<shown_change>> changes = {};
};

// What an operation of an open transaction changed in a text or list, to take it back.
struct sequence_undo {
    dot_set written;
    std::array<std::uint64_t, 2> order{};
    item_id inserted = no_item; // the first of the new items
    std::vector<item_range> erased = {};
};

// A text or list as a replica keeps it.
//
//   state   the items, which are never forgotten; and the dots of the newest insertions, which say whether
//           the object is there: an insertion survives a concurrent removal of the object
//   digest  a sum over what readers see: each item is hashed together with the item in front of it, so that a
//           wrong order shows
//   copy    O(1), until one of the copies changes: then that one copies all items first
//   threads one copy belongs to one thread at a time; different copies are independent
class sequence_store {
public:
    // The content. It is empty if the object was never written.
    [[nodiscard]] const sequence& items() const { return content().items; }
    // The dots of the newest insertions.
    [[nodiscard]] const dot_set& written() const { return content().written; }
    // The digest of what readers see, and of its order.
    [[nodiscard]] const std::array<std::uint64_t, 2>& order() const { return content().order; }
    // Whether readers see the object. It may be there and hold nothing.
    [[nodiscard]] bool live() const { return !written().empty(); }
    [[nodiscard]] bool empty() const { return written().empty() && items().runs() == 0; }

    // Applies an insertion under its dot, and puts its effect into `shown`. `undo` may be null if the
    // operation will never be taken back.
    template <seen Seen>
    void insert(dot at, const insertion& what, const Seen& seen, sequence_undo* undo,
                shown_effect& shown) {
        body& mine = own();
        if (undo != nullptr) *undo = {mine.written, mine.order};
        mine.written.write({at, {}}, seen);
        insert_items(what, author_of(at.replica), undo, shown);
    }
    // Deletes items, and puts the effect into `shown`.
    void erase(const std::vector<item_range>& what, sequence_undo* undo, shown_effect& shown);
    // Undoes an insertion or a deletion of an open transaction. Undo the newest first.
    void take_back(sequence_undo&& undo);
    // Drops the content of deleted items if it is large. Must not be called inside a transaction that deleted
    // items.
    void tidy();

    // The result has the items of both. An item that is deleted in either is deleted.
    template <seen Mine, seen Theirs>
    void join(const sequence_store& other, const Mine& my_seen, const Theirs& their_seen) {
        if (!body_ && !other.body_) return;
        own().written.join(other.written(), my_seen, their_seen);
        if (other.items().runs() > 0) join_items(other.items());
    }
    template <class Visit>
    void for_each_dot(Visit visit) const {
        written().for_each_dot(visit);
    }
    // The same text or list with everything deleted, for a delta that removes it.
    [[nodiscard]] sequence_store removed() const;

    // Appends a part of a saved state behind the earlier parts.
    void append(const sequence_store& part);
    // Writes a part, and gives where the next one begins: nothing if that was all.
    [[nodiscard]] std::optional<item_id> encode_part(byte_writer& out, std::optional<item_id> from,
                                                     std::size_t bytes_target) const;
    void encode_to(byte_writer& out) const { (void)encode_part(out, {}, SIZE_MAX); }
    [[nodiscard]] static sequence_store decode_from(byte_reader& in);
    bool operator==(const sequence_store& other) const;
    void check_invariants() const;

private:
    struct body {
        std::atomic<std::uint32_t> owners{1};
        dot_set written;
        sequence items;
        std::array<std::uint64_t, 2> order{};

        body();
        body(const body& other);
        body& operator=(const body&) = delete;
        ~body();
        void destroy() noexcept; // for counted_pointer
    };

    [[nodiscard]] static const body& nothing();
    [[nodiscard]] const body& content() const { return body_ ? *body_.get() : nothing(); }
    body& own();
    void insert_items(const insertion& what, author_id by, sequence_undo* undo,
                      shown_effect& shown);
    void join_items(const sequence& other);

    counted_pointer<body> body_; // null: never written
};

} // namespace weft
