#pragma once
#include "replica/api/fields.hpp"
#include "replica/state/shown_objects.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weft {

// An object that cannot be read as a struct.
struct unreadable_object {
    std::string key;
    std::string field;        // nested ones as "lines/2/quantity"
    std::string holds;        // such as "a value of kind text"
    bool is_expected = false; // an enumerator or alternative of a newer program, or a fragment

    // The same as a wrong_type error.
    [[nodiscard]] error why() const;
    bool operator==(const unreadable_object&) const = default;
};

// An element of a vector that a struct leaves out. It was deleted while another member moved and edited it,
// so it holds only the edited fields, and lacks its key.
struct element_fragment {
    std::string key;
    std::string field; // as in unreadable_object, with the element's position at its end
    // If set, nothing is left out: `field` is a renamed one, and this former field lacks its value.
    std::string stale_former = {};

    // The name of the event that reports it.
    static constexpr const char* event = "struct.element_left_out";
    // What happened, and the remedy.
    [[nodiscard]] std::string why() const;
};

// The former fields of a member, newest first.
using former_fields = std::span<const former_field* const>;

// A stored map, while a struct is read from it. It borrows the state, and the map above it. Reads that meet
// another type give nothing, and the first of them is remembered. A JSON array or object that is kept as one
// value reads as a list, set or map.
class stored_fields {
public:
    // The map at `path`, or none. `rules` may be null. `left_out`, if given, gets the first fragment.
    stored_fields(map_view map, std::span<const std::string_view> path, const conflict_index* rules,
                  std::optional<unreadable_object>& failure,
                  std::optional<element_fragment>* left_out = nullptr);

    // The field of that name, if there is one; of several types, preferably that one.
    [[nodiscard]] field_view find(std::string_view name, type_id preferred = {}) const;
    // The first of these names that has a field, or else the oldest.
    [[nodiscard]] std::string_view name_in_use(std::string_view name, former_fields former) const;
    // True if it has no field, also none that rules hide.
    [[nodiscard]] bool is_empty() const { return map_.is_empty(); }
    // The names of all fields, in order.
    [[nodiscard]] std::vector<std::string_view> names() const;

    // What a register, counter, flag or text holds, converted if a former field is newer. It lies in the
    // state or in `made`. Null if there is none. A list of values gives a JSON array.
    [[nodiscard]] const value* value_of(std::string_view name, former_fields former,
                                        value& made) const;
    // The field from which `value_of` reads, if there is one.
    [[nodiscard]] field_view field_of_value(std::string_view name, former_fields former) const;
    // The elements of a set.
    [[nodiscard]] std::vector<value> set(std::string_view name, element_kind preferred) const;
    // A map below this one.
    [[nodiscard]] std::optional<stored_fields> map(std::string_view name) const;
    // The same for a member that is stored as one value. That wins over a map of the same name.
    [[nodiscard]] std::optional<stored_fields> whole(std::string_view name) const;
    // The maps that stand in a list.
    [[nodiscard]] std::vector<stored_fields> list(std::string_view name) const;
    // The map `name` below this one, with the fields of `map`.
    [[nodiscard]] stored_fields below(std::string_view name, map_view map) const;
    // The same place, with the fields of a JSON object; nothing if `content` is none.
    [[nodiscard]] std::optional<stored_fields> opened(const value& content) const;

    // Whether this map is a node of a tree, with a place. Tools that rewrite a whole map leave that field
    // alone.
    [[nodiscard]] bool has_place() const;
    // Whether the field is a register that holds null, as imports have them.
    [[nodiscard]] bool is_null(std::string_view name) const;
    // The member's field if that is a map, set, list or multi-value register; else none.
    [[nodiscard]] field_view container(std::string_view name, former_fields former) const;
    // Gives what `read` makes of a tree with one of its fields, the path of that field, and the rules.
    template <class Read>
    auto with_place(const field_view& field, Read read) const {
        const std::vector<std::string_view> parts = path_to(field.name());
        return read(field.around(), std::span<const std::string_view>(parts), rules_or_none());
    }
    // Whether a rule other than last_writer_wins settles the conflicts of this member's registers.
    [[nodiscard]] bool is_governed(std::string_view name, former_fields former) const;
    // Whether one of this member's registers holds concurrent writes.
    [[nodiscard]] bool has_siblings(std::string_view name, former_fields former) const;

    // Of an element of a list: the item that shows it.
    [[nodiscard]] item_id item() const { return item_; }
    // The name that this map has in the one above. Empty for a JSON value in a list.
    [[nodiscard]] std::string_view name() const;
    // Whether this map stands in a list, and not at the place where it was made.
    [[nodiscard]] bool was_moved() const { return was_moved_; }
    // Notes that this element of a list is left out as a fragment.
    void leave_out() const;

    // Notes that a field holds something that its member cannot take.
    void refuse(std::string_view name, const value& content, bool is_expected = false) const;
    // The same for what `value_of` has given. It names the field that holds it.
    void refuse_value(std::string_view name, former_fields former, const value& content,
                      bool is_expected = false) const;
    // As `refuse`, in words.
    void refuse_as(std::string_view name, std::string holds, bool is_expected = false) const;

private:
    [[nodiscard]] field_view of_kind(std::string_view name, type_kind kind) const;
    [[nodiscard]] const value* content_of(const field_view& field, value& made) const;
    [[nodiscard]] bool is_shown(const field_view& field) const;
    [[nodiscard]] std::optional<value> json_in(std::string_view name, char bracket) const;
    [[nodiscard]] const conflict_index& rules_or_none() const;
    [[nodiscard]] bool is_decided(const field_view& field) const;
    void note_stale_former(const field_view& newest, std::string_view name,
                           former_fields former) const;
    [[nodiscard]] field_view newest_of(std::string_view name, former_fields former) const;
    [[nodiscard]] const value* converted(const field_view& field, std::string_view name,
                                         former_fields former, value& made) const;
    [[nodiscard]] bool outdates(const field_view& older, const former_field& as,
                                const field_view& newer, std::string_view name,
                                former_fields former) const;
    [[nodiscard]] std::vector<std::string_view> path() const;
    [[nodiscard]] std::vector<std::string_view> path_to(std::string_view field) const;
    void make_element(std::string_view list, std::size_t position, item_id item);
    [[nodiscard]] std::string place_for_people() const;

    map_view map_; // it also has the fields that the rules read as removed
    std::shared_ptr<const map_store> opened_; // owns `map_`, if that was made of a JSON object
    const conflict_index* rules_;
    std::optional<unreadable_object>* failure_;
    std::optional<element_fragment>* left_out_;
    std::span<const std::string_view> top_; // the path of the topmost map
    const stored_fields* above_ = nullptr;
    std::string_view name_;
    mutable std::optional<std::string>
        made_name_;         // of an element of a flat list, once it is asked for
    std::string_view list_; // in which this map stands, if any
    std::size_t position_ = 0;
    item_id item_ = no_item;
    bool was_moved_ = false;
};

} // namespace weft
