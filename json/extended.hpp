#pragma once
#include "crdt/value.hpp"

#include <boost/json.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace weft {

// What an object like {"$numberLong":"5"} stands for, in files that mongoexport writes: identifiers and exact
// decimals as text, times, numbers. Nothing for any other object.
// https://www.mongodb.com/docs/manual/reference/mongodb-extended-json/
[[nodiscard]] std::optional<value> extended_value(const boost::json::object& from);

// Gives valid JSON with the values of such objects in their place, at any depth inside arrays. Nothing if
// there are none.
[[nodiscard]] std::optional<std::string> with_plain_arrays(std::string_view json_text);

// Python writes NaN, Infinity and -Infinity, which JSON lacks. Gives the text with objects in their place, or
// nothing if it has none of them. Inside arrays the objects have the form {"real":"nan"}; elsewhere they have
// the form that extended_value reads.
[[nodiscard]] std::optional<std::string> with_numbers_of_python(std::string_view json_text);

} // namespace weft
