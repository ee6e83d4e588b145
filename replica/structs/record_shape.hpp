#pragma once
#include "replica/structs/member_tree.hpp"

#include <deque>
#include <functional>
#include <string>
#include <vector>

// A shape describes a record as data, as weft::fields describes a struct in code. Records are read by a shape
// through stored_fields, and written through write_members, so they mean the same as structs do.
namespace weft {

struct shape_member;

// How a member, an entry of a dictionary or an element is stored.
struct shape_type {
    // What a single value may be.
    enum class kind : std::uint8_t {
        single, // any value of a register, counter, flag or text
        any,    // the same, or a map, set or list as one JSON value
        boolean,
        integer,
        real,
        string,
        binary,
        time,
    };
    member_tree::form what = member_tree::form::value;
    kind holds = kind::single;
    type_kind stored_as = type_kind::lww_register; // or a counter, a text, or a list of values
    bool is_optional = false;
    const shape_type* inner = nullptr;                  // of a dictionary, set or list
    const std::vector<shape_member>* members = nullptr; // of a record
    // Of the kind `any`: what a map, set, list or multi-value register holds, as one JSON value.
    value (*as_json)(const stored_fields& in, const field_view& field) = nullptr;
    bool is_whole = false;        // as in field_of
    bool has_attachments = false; // as in member_tree
    bool is_name = true; // false: its strings count as numbers where rows without a key are paired
};

struct shape_member {
    std::string name;
    shape_type type;
    bool is_key = false;
    value otherwise = value::absent(); // its default; absent if it has none
    std::vector<const former_field*> former = {};
};

// Owns the parts of a shape. They point to each other, so a record can hold records of its own kind.
struct whole_shape {
    whole_shape() = default;
    whole_shape(const whole_shape&) = delete;
    whole_shape& operator=(const whole_shape&) = delete;

    shape_type top;
    std::deque<std::vector<shape_member>> records;
    std::deque<shape_type> types;
    std::deque<std::string> former_names;
    std::deque<former_field> former_fields;
};

// A value as a member of that type reads it; nothing if it is of another kind.
[[nodiscard]] std::optional<value> as_member(const shape_type& type, const value& content);
// What a member that is one value reads as while it has no field; absent if it has no default.
[[nodiscard]] value missing_value(const shape_member& member);

// Gives what a member of the kind `any` reads of a map, set, list or multi-value register.
using container_reader = std::function<value(const stored_fields& in, const field_view& field)>;
// Reads a map as a record. Parts without a field and without a default are absent. Without `containers`, a
// member of the kind `any` reads a container as JSON.
[[nodiscard]] member_tree read_by_shape(const stored_fields& from, const shape_type& record,
                                        const container_reader* containers = nullptr);

// Makes a record of plain data. In `data`, an object is a dictionary, and an array is a list. A member that
// `data` does not name has its default. wrong_type names what does not fit, below `place`. Only a record
// that `is_as_read` may lack a member without a default.
[[nodiscard]] result<member_tree> fit_to_shape(const shape_type& record, member_tree data,
                                               std::string_view place, bool is_as_read = false);

} // namespace weft
