#pragma once
#include "crdt/object.hpp"

#include <compare>
#include <optional>
#include <string_view>

// A field of a map as one value that can be compared: what indexes, live results and SQL agree on.
namespace weft {

class field_view;

// A child of a map: its name and type, and the object.
using child_entry = map_store::children_type::entry;

// The child of that name that a read without a type gives; null if none is live.
[[nodiscard]] const child_entry* first_live(const map_store& in, std::string_view name);

// What a register, counter, flag or text holds, whatever rules say. The result lies in the object, or in
// `made`. Null for the types that hold several values.
[[nodiscard]] const value* single_value(const object& there, type_id type, value& made);
// The same for a field of a view.
[[nodiscard]] const value* single_value(const field_view& field, value& made);

// The value as one of SQL's five kinds: null, integer, real, text or binary. true is 1, a timestamp is its
// Unix milliseconds, JSON is its text, and NaN is null.
[[nodiscard]] value comparable(const value& content);

// The order of SQL for results of `comparable`: null, then numbers by size, then texts and binaries by their
// bytes. 1 and 1.0 are equal. value::absent comes before null.
[[nodiscard]] std::weak_ordering compare_as_sql(const value& a, const value& b);
// A number that never orders two values against compare_as_sql: the `head` of ordered_map.
[[nodiscard]] std::uint64_t head_as_sql(const value& of);
// Appends bytes that sort as compare_as_sql does. No value's bytes are a prefix of another value's.
void append_in_order(std::string& to, const value& content);
// Takes such bytes from the front, and gives a value that compares as theirs does. Nothing for other bytes.
[[nodiscard]] std::optional<value> take_in_order(std::string_view& from);

} // namespace weft
