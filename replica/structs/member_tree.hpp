#pragma once
#include "replica/api/store_access.hpp"
#include "replica/structs/stored_fields.hpp"

#include <string>
#include <vector>

namespace weft {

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
    std::string name;
    form what = form::value;
    bool is_absent = false;   // an empty optional
    bool is_optional = false; // it may be absent
    bool is_key = false;      // as in field_of
    bool lacks_key = false;   // an element that was read from a map without its key
    type_id type;             // of the field, if it has to be made
    value content;
    std::vector<member_tree> parts;
    former_fields former;
    member_tree (*read_element)(const stored_fields&) = nullptr; // of a list
    member_tree (*defaults)() = nullptr;                         // of a record
};

// Whether every element that a struct has written holds this part of its key.
[[nodiscard]] inline bool is_required_key(const member_tree& part) {
    return part.is_key && part.what == member_tree::form::value && !part.is_optional;
}

// Writes what differs between two versions of a struct into the map at `path`, inside a transaction. Without
// `before`, it writes what differs from the stored fields.
[[nodiscard]] result<void> write_members(store_access& all, const object_path& path,
                                         const member_tree* before, const member_tree& after);

} // namespace weft
