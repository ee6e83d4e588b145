#pragma once
#include "find/query.hpp"
#include "replica/structs/record_shape.hpp"

#include <string_view>

namespace weft {

struct shape_query : object_query {
    bool is_page = false;
    bool only_counts = false;
};

// Makes the key of a text in the order of that name.
using named_sort_keys = std::function<std::string(const std::string& name, std::string_view text)>;

// Reads a query of records from JSON: docs/c.md, "Records". The query borrows the shape, and has no `check`.
//
//   {"where": {"all": [["owner", "=", "ada"], {"not": ["minutes", "<", 5]}]}, "order": ["-due"], "first": 10}
[[nodiscard]] result<shape_query> parse_query(std::string prefix, const shape_type& record,
                                              std::string_view text,
                                              const named_sort_keys& keys = {});

} // namespace weft
