#pragma once
#include "replica/api/transaction.hpp"

#include <boost/json.hpp>

#include <functional>
#include <string_view>

// The operations "place", "trash" and "restore" of POST /v1/ops, which edit a tree of records.
namespace weft {

[[nodiscard]] bool is_tree_operation(std::string_view name);
// `fill` writes the "value" of a "place" into the new node.
[[nodiscard]] result<void> apply_tree_operation(transaction& change, std::string_view name,
                                                std::string_view key,
                                                const boost::json::object& operation,
                                                const std::function<result<void>()>& fill);

} // namespace weft
