#include "find/index_ranges.hpp"

#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace weft {
namespace {

// The numbers, the texts or the binaries of an index.
struct rank_class {
    rank_range ranks;
    kind_bits kinds;
};

const std::array<rank_class, 3>& rank_classes() {
    using end = rank_range::end;
    static const auto& all = *new std::array<rank_class, 3>{
        {{{{-HUGE_VAL}, end{"", false}},
          bit_of(value_kind::boolean) | bit_of(value_kind::integer) | bit_of(value_kind::real) |
              bit_of(value_kind::timestamp) | bit_of(value_kind::uinteger)},
         {{{""}, end{value::of_bytes({}), false}},
          bit_of(value_kind::text) | bit_of(value_kind::json)},
         {{{value::of_bytes({})}}, bit_of(value_kind::binary)}}};
    return all;
}

// Moves an end outwards by what the member may round away there. False if it rounds nothing.
bool widen(rank_range::end& end, const member_reading& by, double direction) {
    const std::optional<double> at = value_traits<double>::unwrap(end.rank);
    const double error = at && by.error_at != nullptr ? by.error_at(*at) : 0;
    if (error == 0) return false;
    end = {std::isfinite(error) ? at.value_or(0) + (direction * error) : direction * HUGE_VAL};
    return true;
}

// Within one rank the keys are in order, so the walk can begin with those of a prefix.
rank_probe first_place(const rank_range& of, std::string_view prefix) {
    return {of.low.rank, prefix, !of.low.is_in};
}
} // namespace

std::optional<rank_probe> end_place(const rank_range& of, std::string_view keys_end) {
    if (!of.high) return std::nullopt;
    return rank_probe{of.high->rank, of.high->is_in ? keys_end : std::string_view()};
}

std::vector<index_ranges> index_ranges::all_for(const object_query& asked, const keyspace& state) {
    std::vector<index_ranges> out;
    for (const member_ranges& one : asked.test.ranges) {
        if (const field_index* index = index_for(state.indexes(), asked.prefix, one.member.field))
            out.push_back({*index, one, asked.prefix, state});
    }
    return out;
}

index_ranges::index_ranges(const field_index& index, const member_ranges& wanted,
                           std::string_view prefix, const keyspace& state)
    : index_(&index), state_(&state), readable_(&wanted.member.reading.readable), prefix_(prefix),
      keys_end_(std::string(prefix) + '\xFF') {
    const struct_member& member = wanted.member;
    const kind_bits kinds = index.kinds();
    auto add_rank = [this](const value& rank) {
        spans_.push_back({{{rank}, rank_range::end{rank}}});
    };
    if ((kinds & bit_of(value_kind::absent)) != 0) add_rank(value::absent());
    has_null_rank_ = std::ranges::any_of(wanted.ranges, [&](const rank_range& one) {
        return one.holds(member.absent) || one.holds(value());
    });
    if (has_null_rank_) add_rank(value());
    for (const rank_class& one : rank_classes()) {
        if ((kinds & one.kinds) == 0) continue;
        // The objects of another class are unreadable, and the query reports them.
        if (!member.ordered_like.is_absent() && !one.ranks.holds(member.ordered_like)) {
            spans_.push_back({one.ranks});
            continue;
        }
        bool is_sure = (kinds & one.kinds & ~member.reading.exact_kinds) == 0;
        const std::size_t first = spans_.size();
        for (rank_range ranks : wanted.ranges) {
            if (widen(ranks.low, member.reading, -1)) is_sure = false;
            if (ranks.high && widen(*ranks.high, member.reading, 1)) is_sure = false;
            ranks.narrow_to(one.ranks);
            if (!ranks.is_empty()) spans_.push_back({std::move(ranks), true});
        }
        // A widened range can overlap its neighbours, so they are all sure, or none is.
        for (span& added : std::span(spans_).subspan(first)) added.is_sure = is_sure;
    }
}

rank_range index_ranges::hull() const {
    rank_range out{{value(), false}, rank_range::end{value(), false}};
    bool is_first = true;
    for (const span& one : spans_) {
        if (!one.is_of_member) continue;
        if (std::exchange(is_first, false)) out.low = one.ranks.low;
        out.high = one.ranks.high;
    }
    return out;
}

bool index_ranges::walk(index_cursor& at, const rank_range& ranks,
                        const std::function<bool(std::string_view key)>& visit) const {
    const std::optional<rank_probe> end = end_place(ranks, keys_end_);
    for (const ranked_key* one = at.first_from(first_place(ranks, prefix_));
         one != nullptr && (!end || rank_less()(*one, *end)); one = at.next()) {
        if (!visit(one->key.name())) return false;
    }
    return true;
}

std::optional<std::vector<std::string>> index_ranges::keys(std::size_t steps,
                                                           bool with_sure) const {
    std::vector<std::string> out;
    auto take = [&](std::string_view key) {
        if (key.starts_with(prefix_)) out.emplace_back(key);
        return steps-- > 0;
    };
    index_cursor at(index_->entries());
    for (const span& one : spans_) {
        if ((with_sure || !one.is_sure) && !walk(at, one.ranks, take)) return std::nullopt;
    }
    std::ranges::sort(out); // then each block is read once
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

bool index_ranges::are_sure_entries_dense() const {
    return prefix_ == index_->prefix() || std::ranges::all_of(spans_, [](const span& one) {
               return !one.is_sure || one.ranks.has_one_rank();
           });
}

std::vector<rank_range> index_ranges::sure_ranges() const {
    WEFT_CHECK(are_sure_entries_dense());
    std::vector<rank_range> out;
    for (const span& one : spans_) {
        if (one.is_sure) out.emplace_back(one.ranks).narrow_to(*readable_);
    }
    return out;
}

void index_ranges::for_each_sure_key(const std::function<void(std::string_view key)>& visit) const {
    index_cursor at(index_->entries());
    for (const rank_range& ranks : sure_ranges()) {
        walk(at, ranks, [&](std::string_view key) {
            if (shows_ranked_map(*state_, key)) visit(key);
            return true;
        });
    }
}

std::size_t index_ranges::count_sure_keys() const {
    std::size_t out = 0;
    if (state_->expiries().hides_any()) {
        for_each_sure_key([&out](std::string_view) { ++out; });
        return out;
    }
    for (const rank_range& ranks : sure_ranges()) {
        const std::optional<rank_probe> end = end_place(ranks, keys_end_);
        out += index_->entries().count_between(first_place(ranks, prefix_), end ? &*end : nullptr);
    }
    return out;
}

} // namespace weft
