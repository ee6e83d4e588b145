#include "find/index_walk.hpp"

#include <cmath>

namespace weft {

bool index_walk::step() {
    has_given_up_ = steps_left_ == 0;
    if (!has_given_up_) --steps_left_;
    return !has_given_up_;
}

walk_on index_walk::rank(const value& which, bool is_in_order) {
    for (const ranked_key* one = at_.first_from({which, prefix_});
         one != nullptr && std::is_eq(compare_as_sql(one->rank, which)) &&
         one->key.name().starts_with(prefix_);
         one = at_.next()) {
        if (!step()) return walk_on::stop;
        if (const walk_on next = take_(one->key.name()); is_in_order && next != walk_on::next_key)
            return next;
    }
    return walk_on::next_rank;
}

// The keys of one rank ascend in both directions.
void index_walk::ranks(const value& first, const std::optional<value>& end, bool descends,
                       bool is_in_order) {
    const ranked_key* one = nullptr;
    if (descends) {
        one = end ? at_.last_below({*end}) : at_.last();
    } else {
        one = at_.first_from({first});
    }
    while (one != nullptr && std::is_gteq(compare_as_sql(one->rank, first)) &&
           (!end || std::is_lt(compare_as_sql(one->rank, *end))) && step()) {
        const value which = one->rank;
        if (rank(which, is_in_order) == walk_on::stop) return;
        one = descends ? at_.last_below({which}) : at_.first_from({which, {}, true});
    }
}

bool index_walk::with_value(const value& wanted) {
    rank(value::absent(), false);
    rank(wanted, true);
    return !has_given_up_;
}

bool index_walk::in_order(const member_order& by) {
    const value& like = by.member.ordered_like;
    const value numbers = -HUGE_VAL;
    const value texts = "";
    const value binaries = value::of_bytes({});
    const bool is_text = like.kind() == value_kind::text;
    const bool is_binary = like.kind() == value_kind::binary;
    const value& first = is_binary ? binaries : is_text ? texts : numbers;
    std::optional<value> end;
    if (!is_binary) end = is_text ? binaries : texts;

    // Values of other kinds are mostly unreadable. The index does not know their places.
    rank(value::absent(), false);
    ranks(numbers, first, false, false);
    if (end) ranks(*end, std::nullopt, false, false);
    // Objects without the field have the member's default. But a NaN has their rank, and reads as null.
    const bool are_nulls_alike = like.kind() != value_kind::real || by.member.absent == value();
    if (!by.descends) rank(value(), are_nulls_alike);
    ranks(first, end, by.descends, true);
    if (by.descends) rank(value(), are_nulls_alike);
    return !has_given_up_;
}

} // namespace weft
