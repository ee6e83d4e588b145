#pragma once
#include "replica/structs/record_shape.hpp"

#include <memory>
#include <string_view>

namespace weft {

// Reads a shape from JSON: docs/c.md, "Records". invalid_argument says what is wrong, and where.
//
//   {"order": [{"name": "customer", "type": "string"}, {"name": "lines", "type": {"list": "line"}}],
//    "line":  [{"name": "product", "type": "string", "key": true}, {"name": "count", "type": "counter"}]}
[[nodiscard]] result<std::shared_ptr<const whole_shape>> parse_shape(std::string_view text);

} // namespace weft
