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

} // namespace weft
