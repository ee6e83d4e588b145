#pragma once
#include "replica/api/store_access.hpp"
#include "replica/structs/stored_fields.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace weft {

struct shape_type; // replica/structs/record_shape.hpp

// A struct or one of its members, in a form that does not depend on its C++ type.
struct member_tree {
    // How a member is stored.
    enum class form : std::uint8_t {
        value,
        record,     // a struct: a map, whose other fields stay
        dictionary, // a map with exactly these fields
        choice,     // a variant: its first part is the number of the alternative
        set,
        list,
    };
    std::string name = {};
    form what = form::value;
    bool is_absent = false;   // an empty optional
    bool is_optional = false; // it may be absent
    bool is_key = false;      // as in field_of
    bool lacks_key = false;   // an element that was read from a map without its key
    bool is_named =
        false; // the caller has set it: it is compared with what is stored, and settles a conflict
    type_id type = {}; // of the field, if it has to be made
    value content = {};
    std::vector<member_tree> parts = {};
    former_fields former = {};
    const shape_type* shape = nullptr; // null in a struct
    // Of a list: an element of it. Of a record, also an absent one: its defaults. Both get this part.
    member_tree (*read_element)(const stored_fields&, const member_tree&) = nullptr;
    member_tree (*defaults)(const member_tree&) = nullptr;
    // Of a value in a struct: a stored value, after the member has held it. Null if that changes nothing.
    value (*reread)(const value&) = nullptr;
    bool is_whole = false; // as in field_of
    // Of a list in both versions: its one part is the edited element, with the name of its object.
    bool is_one_element = false;
    // An array of attachments. A new field for it is a list; a stored array stays one.
    bool has_attachments = false;
    // Of an element: the caller's number for it, which tells it from others as a key does. 0 for none.
    std::int64_t identity = 0;
};

// Whether every element that a struct has written holds this part of its key.
[[nodiscard]] inline bool is_required_key(const member_tree& part) {
    return part.is_key && part.what == member_tree::form::value && !part.is_optional;
}

// Whether a former field of the member has another type.
[[nodiscard]] inline bool is_retyped(const member_tree& of) {
    return std::ranges::any_of(of.former, [](const auto* one) { return one->read != nullptr; });
}

// The registers that a write of this value sets: its own, and its former ones. It is stored as `name_in_use`.
[[nodiscard]] std::map<std::string_view, value> registers_of(const member_tree& member,
                                                             std::string_view name_in_use);

// Writes what differs between two versions of a struct into the map at `path`, inside a transaction. Without
// `before`, it writes what differs from the stored fields. `is_current` says that `before` was read in this
// transaction; otherwise it is what a form showed, and others may have written since.
[[nodiscard]] result<void> write_members(store_access& all, const object_path& path,
                                         const member_tree* before, const member_tree& after,
                                         bool is_current = false);

// If a list of `size` elements differs only in the one at `position`, which is the one part of these two
// trees: makes them stand for that edit. False if the whole lists have to be compared.
[[nodiscard]] bool narrow_to_element(const store_access& all, const object_path& map,
                                     std::size_t size, std::size_t position, member_tree& before,
                                     member_tree& after);

// The error for a change of a part of the JSON value at `path`.
[[nodiscard]] error json_value_refusal(std::span<const std::string_view> path);

} // namespace weft
