#include "find/index_walk.hpp"

#include "find/page_cursor.hpp"

#include <cmath>

namespace weft {

bool index_walk::step() {
    has_given_up_ = steps_left_ == 0;
    if (!has_given_up_) --steps_left_;
    return !has_given_up_;
}

walk_on index_walk::rank(const value& which, bool is_in_order) {
    const ranked_key* one = at_.first_from({which, prefix_});
    while (one != nullptr && std::is_eq(compare_as_sql(one->rank, which)) &&
           one->key.name().starts_with(prefix_)) {
        if (!step()) return walk_on::stop;
        const walk_on next = take_(one->key.name());
        if (!is_in_order || next == walk_on::next_key) {
            one = at_.next();
        } else if (next == walk_on::to_start_key) {
            one = at_.first_from({which, std::string(start_->key.name()) + '\0'});
        } else {
            return next;
        }
    }
    return walk_on::next_rank;
}

// The keys of one rank ascend in both directions.
void index_walk::ranks(const rank_probe& first, const std::optional<rank_probe>& end, bool descends,
                       std::optional<walk_on> until) {
    const ranked_key* one = nullptr;
    if (descends) {
        one = end ? at_.last_below(*end) : at_.last();
    } else {
        one = at_.first_from(first);
    }
    while (one != nullptr && !rank_less()(*one, first) && (!end || rank_less()(*one, *end)) &&
           step()) {
        const value which = one->rank;
        if (rank(which, until.has_value()) == until) return;
        one = descends ? at_.last_below({which}) : at_.first_from({which, {}, true});
    }
}

// A member may round, as a float does. Then ranks just before the start read as its value, too. So the walk
// first goes backwards, until an object really comes before the start.
void index_walk::ranks_from_start(const rank_probe& first, const std::optional<rank_probe>& end,
                                  const member_order& by) {
    const value member = first_member_in(start_->rank, by);
    const rank_probe at{member, {}, by.descends};
    const rank_probe& split = rank_less()(at, first)         ? first
                              : end && rank_less()(*end, at) ? *end
                                                             : at;
    if (by.descends) {
        ranks(split, end, false, walk_on::before_start);
        ranks(first, split, true, walk_on::stop);
    } else {
        ranks(first, split, true, walk_on::before_start);
        ranks(split, end, false, walk_on::stop);
    }
}

// Values of other kinds are mostly unreadable. The index does not know their places.
index_walk::kind_range index_walk::other_kinds(const value& like) {
    static const value numbers = -HUGE_VAL;
    static const value texts = "";
    static const value binaries = value::of_bytes({});
    const bool is_text = like.kind() == value_kind::text || like.kind() == value_kind::json;
    const bool is_binary = like.kind() == value_kind::binary;
    kind_range own{{is_binary ? binaries : is_text ? texts : numbers}, {}};
    if (!is_binary && !like.is_absent()) own.end.emplace(rank_probe{is_text ? binaries : texts});
    rank(value::absent(), false);
    ranks({numbers}, own.first, false, {});
    if (own.end) ranks(*own.end, std::nullopt, false, {});
    return own;
}

bool index_walk::with_values(std::span<const value> wanted, const value& like) {
    other_kinds(like);
    for (const value& one : wanted) rank(one, true);
    return !has_given_up_;
}

bool index_walk::in_order(const member_order& by, const index_ranges* within) {
    const value& like = by.member.ordered_like;
    const auto [first, end] = other_kinds(like);
    // Objects without the field have the member's default. But a NaN has their rank, and reads as null.
    const bool are_nulls_alike =
        (like.kind() != value_kind::real && !like.is_absent()) || by.member.absent == value();
    const bool has_nulls = within == nullptr || within->has_null_rank();
    auto walk_between = [&](const rank_probe& from, const std::optional<rank_probe>& to) {
        if (start_ != nullptr) return ranks_from_start(from, to, by);
        ranks(from, to, by.descends, walk_on::stop);
    };
    if (has_nulls && !by.descends) rank(value(), are_nulls_alike);
    if (within == nullptr) {
        walk_between(first, end);
    } else if (const rank_range hull = within->hull(); !hull.is_empty()) {
        std::optional<rank_probe> behind;
        if (hull.high) behind.emplace(rank_probe{hull.high->rank, {}, hull.high->is_in});
        walk_between({hull.low.rank, {}, !hull.low.is_in}, behind);
    }
    if (has_nulls && by.descends) rank(value(), are_nulls_alike);
    return !has_given_up_;
}

} // namespace weft
