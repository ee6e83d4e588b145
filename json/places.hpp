#pragma once
#include "replica/api/untyped.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

// A time, bytes or a number such as NaN in a document. JSON shows it as an object with one field, such as
// {"time":95}. Whoever has put that may have meant a map, so the value also acts as one.
struct tagged_value {
    untyped_handle at;
    std::string field;
    value content;         // of that field
    bool is_named = false; // the place is that field
};

// What lies below a key: an object, or a value that stands in a list.
struct place_below {
    untyped_handle at; // of a value: its list
    untyped_handle list;
    std::optional<std::uint64_t> position = {}; // in `list`, where it stands in one
    bool is_value = false;
    std::optional<tagged_value> tagged = {}; // that the path passes through

    // The field of `tagged`, if that is this place and a register may be meant. Else null.
    [[nodiscard]] const value* inner_value(std::optional<type_id> asked = {}) const {
        return tagged && tagged->is_named && asked.value_or(type_id{}) == type_id{}
                   ? &tagged->content
                   : nullptr;
    }
    // Before a write: turns `tagged` into the map that it looks like.
    [[nodiscard]] result<void> untag() const;
    // As in untyped_handle, also for an element of a list.
    [[nodiscard]] result<void> set(value content, json_as how = json_as::neighbours,
                                   std::string_view key_field = {}) const;
    [[nodiscard]] result<void> remove() const;
};

// `below` is a part or an array of parts: the name of a field, or the position or name of an element. Null is
// the key itself. Where the key holds a sorted set, or one is asked for, a single part is a member. Any other
// type that is asked for is that of the object there; invalid_argument if it cannot lie there.
[[nodiscard]] result<place_below> find_below(const object_scope& in, std::string_view key,
                                             const boost::json::value* below,
                                             std::optional<type_id> asked = {});

} // namespace weft
