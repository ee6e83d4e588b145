#pragma once
#include "base/result.hpp"
#include "crdt/sequence/list_content.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

// Edits of texts and lists by position. They are the same for a plain value (crdt/text.hpp) and for an object
// of a replica (replica/api/sequence_handles.hpp).
namespace weft {

// The text or list that edits are applied to. `items` shows each edit at once.
class sequence_target {
public:
    virtual ~sequence_target() = default;
    [[nodiscard]] virtual const sequence& items() const = 0; // until the next edit
    [[nodiscard]] virtual author_id author() const = 0;      // of new items
    virtual result<void> insert(const item_run& run) = 0;    // `first` is not set
    // Deletes the items with these ids.
    virtual result<void> erase(const std::vector<item_range>& items) = 0;
    virtual result<void> create() { return {}; } // the object, also if it is to hold nothing
    // False where a reader may be of release 0.6.0: see format_marks.hpp.
    [[nodiscard]] virtual bool writes_paired_marks() const { return true; }

    // Whether an object of this list holds anything that readers see.
    [[nodiscard]] virtual bool has_content(std::string_view /*object*/) const { return true; }
    // As list_content takes it.
    [[nodiscard]] virtual std::optional<objects_version> version_of_objects() const {
        return std::nullopt;
    }
    // The elements that readers see, until the next edit. All positions of edits count these.
    [[nodiscard]] list_content content() const;

    // `erase` also removes the objects that no other item names. `keep_objects` saves them first, and
    // `bring_back` restores them. A target whose elements are only values saves nothing.
    using kept_objects = std::shared_ptr<const void>;
    [[nodiscard]] virtual kept_objects
    keep_objects(const std::vector<item_range>& /*among*/) const {
        return nullptr;
    }
    virtual result<void> bring_back(const kept_objects& /*what*/) { return {}; }
};

// A position or a length: in code points, or for a list in elements; `utf16(n)` counts UTF-16 units, as
// JavaScript, Java and Windows do.
struct text_index {
    std::uint64_t number = 0;
    std::uint32_t extent::* measure = &extent::points;

    // A number converts to a position in code points, or in elements.
    template <std::integral I>
    text_index(I points) : number(static_cast<std::uint64_t>(points)) {}
    // A position in the unit that `in` selects.
    text_index(std::uint64_t units, std::uint32_t extent::* in) : number(units), measure(in) {}
};
// A position or a length in UTF-16 units.
[[nodiscard]] inline text_index utf16(std::uint64_t units) { return {units, &extent::units}; }

// A place that stays right while others edit: beside an item, or at one of the ends.
struct text_anchor {
    item_id item = no_item; // no_item: the beginning or the end of the text
    bool behind = false;    // the place is behind the item; with no_item: it is the end

    bool operator==(const text_anchor&) const = default;
};

// An anchor as a short text, to keep it or to send it to another replica.
[[nodiscard]] std::string to_string(const text_anchor& anchor);
// Reads what `to_string` gives. invalid_argument for any other text.
[[nodiscard]] result<text_anchor> parse_anchor(std::string_view text);

// A part of a text that is formatted alike, or something embedded.
struct text_part {
    std::string text;
    value embedded = value::absent();
    text_attributes attributes;

    bool operator==(const text_part&) const = default;
};

// Errors of all edits: invalid_argument for a position behind the end or inside of a character, and for text
// that is not UTF-8.
result<void> insert_text(sequence_target& to, text_index at, std::string_view what);
// Inserts values in front of `at`: elements of a list, or things that are embedded in a text.
result<void> insert_elements(sequence_target& to, text_index at, std::span<const value> what);
// Inserts values at the end.
result<void> append_elements(sequence_target& to, std::span<const value> what);
// Inserts a run of any length in its gap.
result<void> insert_in_gap(sequence_target& to, item_run run);
// `count` is in the unit of `at`.
result<void> erase_items(sequence_target& to, text_index at, std::uint64_t count);
// Changes the text to `wanted`, and writes only what differs.
result<void> assign_text(sequence_target& to, std::string_view wanted);
// Like assign_text, with formatting and embedded values. If anything differs, the whole text is written anew.
result<void> assign_parts(sequence_target& to, const std::vector<text_part>& wanted);
// Changes the list to `wanted`, and writes only what differs. Objects that change their order are moved.
result<void> assign_elements(sequence_target& to, std::span<const value> wanted);
// An edit that was made on an older state of a text. Positions count UTF-16 units of that state.
struct older_edit {
    std::uint64_t at = 0;
    std::uint64_t count = 0; // to delete
    std::string text;        // to insert in their place
};
// Applies edits that were made on an older state, whose visible items were `shown`. The edits must be sorted
// by position. What others changed since then stays.
result<void> merge_edits(sequence_target& to, const std::vector<item_range>& shown,
                         const std::vector<older_edit>& edits);
// Gives a part of a text an attribute, or takes it away with null.
result<void> format_text(sequence_target& to, text_index at, std::uint64_t count,
                         std::string_view name, const value& content);

// What readers see, cut wherever the formatting changes or something is embedded.
[[nodiscard]] std::vector<text_part> text_parts(const sequence& of);
// The same one at a time, until `visit` returns false. With many overlapping formats, all parts together are
// far larger than the text.
void for_each_text_part(const sequence& of, const std::function<bool(const text_part&)>& visit);
// The bytes of the text at which its parts begin. Empty for a text without formats and embedded values.
[[nodiscard]] std::vector<std::size_t> text_part_starts(const sequence& of);
// An anchor for a position. It sticks to the item in front of the position; with `behind` false, to the item
// behind the position.
[[nodiscard]] result<text_anchor> anchor_at(const sequence& in, text_index at, bool behind = true);
// Where an anchor is, in code points. An item that is not here yet counts as the end.
[[nodiscard]] std::uint64_t index_of(const sequence& in, text_anchor anchor);

} // namespace weft
