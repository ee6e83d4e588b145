#pragma once
#include "find/query.hpp"
#include "replica/state/index_entries.hpp"

#include <optional>
#include <string>

// The place of an object in the order of a query, and that place as the text of page_end::cursor.
namespace weft {

// The members of all orders, as bytes that sort as the query does. They end before an unreadable member.
struct object_rank {
    value all;
    std::size_t first_bytes = 0; // of the first order
};
[[nodiscard]] object_rank rank_by(const std::vector<member_order>& order, const frozen_object& one);
// The member of the first order, `by`, from object_rank::all. Null if that has none.
[[nodiscard]] value first_member_in(const value& rank, const member_order& by);

[[nodiscard]] std::string cursor_at(const ranked_key& place, const object_query& asked);
// Where object_query::cursor stands; nothing if it is empty. invalid_argument if it is of another order.
[[nodiscard]] result<std::optional<ranked_key>> start_of(const object_query& asked);

} // namespace weft
