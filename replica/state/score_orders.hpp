#pragma once
#include "crdt/score_order.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace weft {

// The orders of the sorted sets of a keyspace. They follow from the members, so no format holds them. A small
// set has none: its order is made when somebody asks.
class score_orders {
public:
    // Empty if there is no such sorted set. It looks through expiry.
    [[nodiscard]] score_order of(const map_store& root, std::string_view key) const;

    // Around each change of a sorted set. `path` is its key, and the name of a member if only that changes.
    void before_change(const map_store& root, std::span<const std::string_view> path);
    // Follows each before_change, with the same path.
    void after_change(const map_store& root, std::span<const std::string_view> path);

    bool release(std::size_t& left); // see ordered_map
    // For tests; makes all orders again.
    void check_invariants(const map_store& root) const;

private:
    ordered_map<child_key, score_order, child_less> orders_;
    std::optional<double> before_; // the score of the member that changes
};

} // namespace weft
