#pragma once
#include "find/index_ranges.hpp"

#include <span>

namespace weft {

// The indexes that can serve the conditions of a query, and which way reads the fewest objects. Nobody knows
// that beforehand, so the ways get a growing number of steps in turn. It borrows the query and the state.
class query_indexes {
public:
    query_indexes(const object_query& asked, const keyspace& state);

    // An index of which each match has one of `values`, or null. It has the keys of each value in order.
    [[nodiscard]] const field_index* by_value() const { return by_value_; }
    [[nodiscard]] std::span<const value> values() const { return values_; }
    // The struct_member::ordered_like of the member that has these values.
    [[nodiscard]] value values_like() const;
    // The conditions that this index serves; null if there are none.
    [[nodiscard]] const index_ranges* ranges_in(const field_index& index) const;
    // Null unless the query has no other conditions than these, and their sure entries are dense.
    [[nodiscard]] const index_ranges* deciding() const;

    // Whether the query needs at most so many objects without the index `other_than`.
    [[nodiscard]] bool reads_few(std::size_t count, const field_index& other_than) const;
    // The sorted keys that some ranges name. Nothing if `by_value` or a scan reads about as few, or once
    // `goes_on`, which gets the steps of each round in vain, says false.
    [[nodiscard]] std::optional<std::vector<std::string>>
    keys_in_ranges(const std::function<bool(std::size_t steps)>& goes_on) const;

private:
    [[nodiscard]] bool has_few_values(std::size_t count) const;
    [[nodiscard]] bool has_few_keys(std::size_t count, const field_index& some) const;

    const object_query& asked_;
    const keyspace& state_;
    const field_index* by_value_ = nullptr;
    std::span<const value> values_;
    std::vector<index_ranges> ranges_;
};

} // namespace weft
