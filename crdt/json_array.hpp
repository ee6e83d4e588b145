#pragma once
#include "crdt/value.hpp"

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// Makes one value of several: a JSON array in which each value stands as to_string writes it. JSON arrays and
// objects among them are nested, and not quoted.
[[nodiscard]] value json_array_of(std::span<const value> elements);
// Like json_array_of, but a call compiles in a tenth of the time.
[[nodiscard]] value json_array_of_vector(const std::vector<value>& elements);

// The elements of a JSON array; nothing if the value is not one.
[[nodiscard]] std::optional<std::vector<value>> elements_of_json(const value& array);
// The fields of a JSON object, in their order; nothing if the value is not one.
[[nodiscard]] std::optional<std::vector<std::pair<std::string, value>>>
fields_of_json(const value& object);

// The two calls above take an object such as {"bytes":"AB"} for a time, bytes or a number. These two leave
// each object as it was written, for a reader that may want a map.
[[nodiscard]] std::optional<std::vector<value>> literal_elements_of_json(const value& array);
// The fields of a JSON object, as they were written.
[[nodiscard]] std::optional<std::vector<std::pair<std::string, value>>>
literal_fields_of_json(const value& object);
// The time, bytes or number that such an object stands for. Any other value stays as it is.
[[nodiscard]] value untagged(const value& literal);

} // namespace weft
