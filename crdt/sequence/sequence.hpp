#pragma once
#include "base/codec.hpp"
#include "base/short_vector.hpp"
#include "base/whole_characters.hpp"
#include "crdt/sequence/counted_order.hpp"
#include "crdt/sequence/format_index.hpp"
#include "crdt/sequence/item_id.hpp"
#include "crdt/sequence/moved_objects.hpp"
#include "crdt/value.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// What items hold. The numbers are part of every format.
enum class item_kind : std::uint8_t {
    text = 0,    // one UTF-16 unit of UTF-8 text each
    element = 1, // a value: an element of a list, or something embedded in a text
    mark = 2, // formatting begins or ends here: its name and its value. Readers do not count marks
};

// Items of one author with clocks in a row, each written behind the one before.
struct item_run {
    item_id first;
    // What stood in front of `first` when it was written; no_item: the beginning.
    item_id after = no_item;
    item_id before = no_item; // stood behind it then; no_item: the end
    item_kind kind = item_kind::text;
    bool deleted = false;
    // The number of items, if they are deleted and their content was dropped. Else 0.
    std::uint64_t lost = 0;
    std::string_view text = {};         // of kind text. Borrowed, like `values`
    std::span<const value> values = {}; // an element each; of a mark its name and its value

    [[nodiscard]] std::uint64_t items() const; // how many clocks the run takes
    // Whether it is one of the two marks of a format: format_marks.hpp.
    [[nodiscard]] bool is_paired_mark() const {
        return kind == item_kind::mark && !values.empty() && values[0].as_binary();
    }
};

// Code points and UTF-16 units of UTF-8 text.
[[nodiscard]] extent extent_of(std::string_view text);

// A sequence that many write at once: what texts and lists are made of. Items are ordered by YATA as Yjs 13
// implements it, so that the same items have the same order there.
//
//   structure  runs of items, ordered by a counted B+ tree; each author's runs by clock; each author's
//              content in one buffer
//   positions  count what readers see, in code points or UTF-16 units (see extent)
//   cost       typing on: O(1); other edits: O(log n) for each run they touch. Content that was deleted is
//              dropped once it outweighs the rest, in one pass over all runs
//   causes     an item may only be inserted where the items that it names are: see `lacks`
//   threads    one at a time
//   source     Nicolaescu et al., "Near Real-Time Peer-to-Peer Shared Editing on Extensible Data Types", 2016
class sequence {
public:
    // ---- reading

    [[nodiscard]] extent size() const { return order_.total(); }
    // The clock of an author's next item. All items of that author with lower clocks are here.
    [[nodiscard]] std::uint64_t next_clock(author_id author) const;
    // [0, next_clock) of each author, sorted by author.
    [[nodiscard]] std::vector<item_range> clocks() const;
    // What readers see as one text: U+FFFC stands for each element, so that positions are those of the
    // sequence.
    [[nodiscard]] std::string text() const;
    // Calls `visit(const item_run&)` for all runs in order. The boundaries between runs have no meaning.
    template <class Visit>
    void for_each_run(Visit visit) const;
    // Calls `visit(item_id, std::string_view character, const value* element)` for what readers see from `at`
    // on, until it says false. `element` is null for a character, which is then UTF-8.
    template <class Visit>
    void for_each_shown(std::uint32_t at, Visit visit) const;

    // Whether an item ever named the object of another item. Then readers need list_content.
    [[nodiscard]] bool has_moved_objects() const { return moved_.is_used(); }
    // The index of those items.
    [[nodiscard]] const moved_objects& moved() const { return moved_; }
    // The items that name this object and are not erased, in no order. O(log n).
    [[nodiscard]] std::vector<item_id> items_naming(std::string_view object) const;

    // ---- positions

    // The neighbours of items that are inserted at `position`. `position` is at most the size.
    struct gap {
        item_id after = no_item;
        item_id before = no_item;
    };
    // `measure` is the unit of `position`: &extent::points or &extent::units.
    [[nodiscard]] gap gap_at(std::uint32_t position, std::uint32_t extent::* measure) const;
    // The gap right in front of the code point at `position`, behind all marks and deleted items.
    [[nodiscard]] gap gap_in_front_of(std::uint32_t position) const;
    // The gap right behind an item. The item must be here, and may be deleted.
    [[nodiscard]] gap gap_behind(item_id item) const;
    // Whether a position lies between characters, and not inside one.
    [[nodiscard]] bool is_cut(std::uint32_t position, std::uint32_t extent::* measure) const;
    // The visible items in [position, position + count). The range must lie within the size.
    [[nodiscard]] std::vector<item_range> items_at(std::uint32_t position, std::uint32_t count,
                                                   std::uint32_t extent::* measure) const;
    // The parts of `items` that are not deleted.
    [[nodiscard]] std::vector<item_range> shown_in(const std::vector<item_range>& items) const;
    // Appends the content of `items`, which are adjacent and not deleted. For a mark it appends its name and
    // value.
    void content_of(const item_range& items, std::string& text, std::vector<value>& elements) const;
    // The visible size in front of an item, which may be deleted. The whole size if the item is not here.
    [[nodiscard]] extent position_of(item_id item) const;
    // Whether the run of `a` stands in front of the run of `b`. Both items are here.
    [[nodiscard]] bool precedes(item_id a, item_id b) const;
    // Whether readers see an item, which is here.
    [[nodiscard]] bool is_shown(item_id item) const;
    // What stood behind an item when its run was written.
    [[nodiscard]] item_id before_of(item_id item) const;
    // Points to the name of a mark, which is followed by its value. Null if the item is no mark. The item
    // must not be deleted.
    [[nodiscard]] const value* mark_at(item_id item) const;
    // A single mark, and where it stands.
    struct placed_mark {
        item_id item;
        std::uint32_t position = 0; // in code points, of what readers see behind it
        value content = {};
    };
    // Whether anything was ever formatted.
    [[nodiscard]] bool has_marks() const { return marks_ > 0; }
    // False if no paired mark was ever here.
    [[nodiscard]] bool has_paired_marks() const { return formats_.is_used(); }
    // Where the formats change their values.
    [[nodiscard]] const format_index& formats() const { return formats_; }
    // Calls `visit(item, its two values, position in code points)` for the marks that are not deleted, in
    // their order.
    void for_each_mark(
        const std::function<void(item_id, std::span<const value>, std::uint32_t)>& visit) const;
    // The single marks of that attribute that are not deleted, in their order. It also gives these `deleted`
    // marks, which must be sorted, without their content.
    [[nodiscard]] std::vector<placed_mark> marks_named(std::string_view name,
                                                       std::span<const item_id> deleted = {}) const;
    // The effect of a mark: the next `points` code points have its value. Without the mark they would have
    // `before`.
    struct mark_reach {
        std::uint32_t points = 0;
        value before = {};
    };
    // The effect of one mark, which must be here, in a text without paired marks.
    [[nodiscard]] mark_reach reach_of(item_id mark) const;
    // What the marks between an item and the visible item in front of it say. With paired marks it tells
    // only whether there are any.
    [[nodiscard]] text_attributes formatted_anew(item_id item) const;

    // ---- changing

    // Whether a cause of `run` is missing: a neighbour that it names, or an earlier item of its author.
    [[nodiscard]] bool lacks(const item_run& run) const;
    // Whether other items than those of `run` are here under their ids: two copies were edited by one author.
    // Of deleted items only the neighbours and the kind can be compared.
    [[nodiscard]] bool contradicts(item_run run) const;
    // Inserts new items. All their causes must be here: see `lacks`.
    void insert(const item_run& run);
    // Deletes items, and ignores those that are not here. `on_erase(const item_range&)` is called right
    // before each part is deleted, but not for parts that were deleted already.
    template <class OnErase>
    void erase(const item_range& items, OnErase on_erase);
    void erase(const item_range& items) {
        erase(items, [](const item_range&) {});
    }
    // Joins a whole state. The result has the items of both; an item that is deleted in either is deleted.
    void join(const sequence& other);
    // Drops the content of deleted items if it outweighs the rest. After this they cannot be restored.
    void tidy();
    // Whether `tidy` would drop anything. O(1).
    [[nodiscard]] bool is_untidy() const;

    // `retract` and `restore` undo the newest changes, and must be called for the last change first.
    // `retract` removes an author's items from a clock on. Nobody else may have seen them.
    void retract(item_id from);
    // Undoes a deletion. All of `items` were visible before it.
    void restore(const item_range& items);

    // Puts a run behind all others, whatever neighbours it names. For reading a saved sequence. False if its
    // items are here already.
    bool append(const item_run& run);

    // How many runs of items there are, deleted ones too.
    [[nodiscard]] std::size_t runs() const { return runs_.size() - free_.size(); }
    // The memory of the structure and of all content.
    [[nodiscard]] std::size_t memory_bytes() const;
    // An estimate of memory_bytes, in O(1).
    [[nodiscard]] std::uint64_t state_bytes() const;
    void check_invariants() const;
    // The same items in the same order, deleted alike.
    bool operator==(const sequence& other) const;

    // Writes one part of about `bytes_target` bytes: runs in order, from the beginning or from `from`. Gives
    // the `from` of the next part; nothing after the last part. docs/internals/formats.md, "Texts and lists".
    [[nodiscard]] std::optional<item_id> encode_part(byte_writer& out, std::optional<item_id> from,
                                                     std::size_t bytes_target) const;
    void encode_to(byte_writer& out) const { (void)encode_part(out, {}, SIZE_MAX); }
    // Reads a part behind what is here. Once all parts are there, `is_whole` says whether they fit together.
    void append_from(byte_reader& in);
    [[nodiscard]] bool is_whole() const;

    // What `encode_to` gives after one author has appended so many elements, whose encodings are `values`.
    static void encode_appended(byte_writer& out, author_id author, std::size_t count,
                                byte_view values);
    // What `text` would give for a saved sequence, without building the structures for editing.
    [[nodiscard]] static std::string saved_text(byte_reader& in);

private:
    static constexpr std::uint32_t none = counted_order::none;
    // Longer text is split into several runs. Cutting a run that is not ASCII counts characters from its
    // beginning, and this bounds the cost.
    static constexpr std::uint32_t run_bytes_max = 4'096;

    struct reference { // an item_id, with the author's number here
        std::uint32_t author = none;
        std::uint32_t clock = 0;
        bool operator==(const reference&) const = default;
    };
    struct cut { // a place inside a run, as the size of the part in front of it
        std::uint32_t units = 0, bytes = 0, points = 0;
    };
    struct run_entry {
        std::uint32_t author = 0;
        std::uint32_t clock = 0;
        std::uint32_t units = 0; // items
        reference after, before;
        std::uint32_t at = 0;    // in the author's text or values
        std::uint32_t bytes = 0; // of text; of elements and marks: values. 0 if the content is gone
        std::uint32_t points = 0; // code points of the text
        item_kind kind = item_kind::text;
        bool deleted = false;

        [[nodiscard]] std::uint32_t end() const { return clock + units; }
        [[nodiscard]] reference last() const { return {author, end() - 1}; }
        [[nodiscard]] extent shown() const {
            if (deleted || kind == item_kind::mark) return {};
            return {kind == item_kind::text ? points : units, units};
        }
        [[nodiscard]] run_entry front(cut where) const {
            run_entry out = *this;
            out.units = where.units;
            out.bytes = where.bytes;
            out.points = where.points;
            return out;
        }
        [[nodiscard]] run_entry rest(cut where) const {
            run_entry out = *this;
            if (where.units == 0) return out;
            out.clock += where.units;
            out.units -= where.units;
            out.after = {author, out.clock - 1};
            out.at += where.bytes;
            out.bytes -= where.bytes;
            out.points -= where.points;
            return out;
        }
    };
    // The number of a run. Several threads may read or copy one sequence, and reading sets this number. So
    // it is atomic. It needs no order, because no other data is published through it.
    class run_hint {
    public:
        run_hint() = default;
        run_hint(const run_hint& other) noexcept : number_(other.get()) {}
        run_hint& operator=(const run_hint& other) noexcept {
            if (this != &other) set(other.get());
            return *this;
        }
        [[nodiscard]] std::uint32_t get() const { return number_.load(std::memory_order_relaxed); }
        void set(std::uint32_t number) const { number_.store(number, std::memory_order_relaxed); }

    private:
        mutable std::atomic<std::uint32_t> number_{none};
    };
    // Most lists and texts are one run of one author, and need no memory outside for their structure.
    using run_page = short_vector<std::uint32_t, 2>;
    using run_pages = short_vector<run_page, 1>;
    struct author_entry {
        author_entry() : id(), next() {}
        author_id id;
        std::uint32_t next; // clock
        run_pages pages;    // its runs by clock
        std::string text;
        std::vector<value> values;
    };

    [[nodiscard]] std::uint32_t find_author(author_id id) const;
    std::uint32_t number_of(author_id id);
    [[nodiscard]] reference refer(item_id item) const;
    [[nodiscard]] item_id id_of(reference item) const;
    [[nodiscard]] std::uint32_t run_with(reference item) const; // none if it is not here
    // The run with the item, or else the author's next run.
    [[nodiscard]] std::uint32_t run_with_or_behind(reference item) const;
    [[nodiscard]] item_run view(const run_entry& of) const;
    [[nodiscard]] std::string_view text_of(const run_entry& of) const;
    [[nodiscard]] std::span<const value> values_of(const run_entry& of) const;
    void forget_moved(const run_entry& gone);
    [[nodiscard]] std::uint64_t content_bytes(const run_entry& of) const;
    [[nodiscard]] std::size_t structure_bytes() const;
    [[nodiscard]] cut cut_at(const run_entry& of, std::uint32_t amount,
                             std::uint32_t extent::* measure) const;

    [[nodiscard]] static bool fit_together(const run_entry& left, const run_entry& right);
    [[nodiscard]] std::uint32_t next(std::uint32_t number) const;
    [[nodiscard]] std::uint32_t run_behind(reference item);
    [[nodiscard]] std::uint32_t run_from(reference item);
    std::uint32_t split(std::uint32_t number, std::uint32_t units);
    std::uint32_t place_among_concurrent(const run_entry& fresh, std::uint32_t first,
                                         std::uint32_t right) const;
    std::uint32_t add(const run_entry& fresh, std::uint32_t in_front_of);
    std::uint32_t put(const run_entry& fresh, counted_order::place where);
    void shorten(std::uint32_t number, const run_entry& to);
    void absorb(std::uint32_t number, const run_entry& right);
    void remove(std::uint32_t number);
    [[nodiscard]] std::pair<std::size_t, std::size_t> find_run(reference item) const;
    void set_deleted(std::uint32_t number, bool deleted);
    void hide(std::uint32_t number, cut from, cut to);
    void merge_with_next(std::uint32_t number);
    void write(const item_run& what, std::uint32_t in_front_of);
    bool extend_typed_run(const item_run& what);

    short_vector<run_entry, 1> runs_;
    short_vector<std::uint32_t> free_; // unused places in runs_
    counted_order order_;              // of runs' numbers
    short_vector<author_entry, 1> authors_;
    short_vector<std::uint32_t, 2> by_id_; // numbers of authors
    moved_objects moved_;
    format_index formats_;
    std::uint64_t dead_bytes_ = 0; // memory for the content of deleted items
    std::uint64_t live_bytes_ = 0; // memory for the content of the other items
    std::uint32_t marks_ = 0;      // how many runs of marks there are, deleted ones too
    // Lets typing continue without a search. `typed_` is the run that was written last, or `none`. It is set
    // only while the item behind that run is its `before`, and no other run has been added, removed or
    // changed. `typed_at_` is its place in `order_`, and `typed_end_` the visible position of its end.
    std::uint32_t typed_ = none;
    counted_order::place typed_at_;
    extent typed_end_;
    run_hint last_found_; // the next search is likely to want this run again
};

template <class Visit>
void sequence::for_each_run(Visit visit) const {
    for (auto at = order_.first(); at.leaf != none; at = order_.next(at))
        visit(view(runs_[order_.at(at)]));
}

template <class Visit>
void sequence::for_each_shown(std::uint32_t at, Visit visit) const {
    if (at >= size().points) return;
    counted_order::found from_here = order_.find(at, &extent::points);
    std::uint32_t inside = from_here.inside;
    for (counted_order::place place = from_here.at; place.leaf != none;
         place = order_.next(place), inside = 0) {
        const run_entry& here = runs_[order_.at(place)];
        if (here.shown().units == 0) continue;
        if (here.kind == item_kind::element) {
            const value* all = authors_[here.author].values.data() + here.at;
            for (; inside < here.units; ++inside) {
                if (!visit(id_of({here.author, here.clock + inside}), std::string_view(),
                           all + inside))
                    return;
            }
            continue;
        }
        cut from = cut_at(here, inside, &extent::points);
        std::string_view left = text_of(here).substr(from.bytes);
        for (std::uint32_t clock = here.clock + from.units; !left.empty();) {
            std::size_t size = character_bytes(left.front());
            if (!visit(id_of({here.author, clock}), left.substr(0, size),
                       static_cast<const value*>(nullptr)))
                return;
            clock += size == 4 ? 2 : 1;
            left.remove_prefix(size);
        }
    }
}

template <class OnErase>
void sequence::erase(const item_range& items, OnErase on_erase) {
    std::uint32_t who = find_author(items.author);
    if (who == none) return;
    std::uint64_t end = std::min<std::uint64_t>(items.end, authors_[who].next);
    for (std::uint64_t clock = items.first; clock < end;) {
        reference next{who, static_cast<std::uint32_t>(clock)};
        std::uint32_t number = run_with(next);
        if (number == none) number = run_with_or_behind(next);
        if (number == none) return;
        const run_entry& here = runs_[number];
        clock = std::max<std::uint64_t>(clock, here.clock);
        if (clock >= end) return;
        // Of a character that is two items none goes alone.
        cut from = cut_at(here, static_cast<std::uint32_t>(clock) - here.clock, &extent::units);
        cut to = cut_at(
            here, static_cast<std::uint32_t>(std::min<std::uint64_t>(end, here.end())) - here.clock,
            &extent::units);
        std::uint64_t first = here.clock + from.units;
        clock = here.end();
        if (here.deleted || from.units >= to.units) continue;
        on_erase(item_range{items.author, first, first + to.units - from.units});
        hide(number, from, to);
    }
}

} // namespace weft
