#include "find/query_indexes.hpp"

#include "find/index_walk.hpp"

#include <algorithm>

namespace weft {

query_indexes::query_indexes(const object_query& asked, const keyspace& state)
    : asked_(asked), state_(state), ranges_(index_ranges::all_for(asked, state)) {
    auto consider = [&](const std::string& field, std::span<const value> wanted) {
        if (by_value_ != nullptr) return;
        by_value_ = index_for(state.indexes(), asked.prefix, field);
        values_ = wanted;
    };
    for (const auto& [field, wanted] : asked.test.equal) consider(field, {&wanted, 1});
    for (const auto& [field, wanted] : asked.test.among) consider(field, wanted);
}

value query_indexes::values_like() const {
    for (const member_ranges& one : asked_.test.ranges) {
        if (one.member.field == by_value_->field()) return one.member.ordered_like;
    }
    return value::absent();
}

const index_ranges* query_indexes::ranges_in(const field_index& index) const {
    const auto found = std::ranges::find_if(
        ranges_, [&index](const index_ranges& one) { return &one.index() == &index; });
    return found == ranges_.end() ? nullptr : &*found;
}

const index_ranges* query_indexes::deciding() const {
    const bool decides = asked_.test.is_only_ranges && asked_.test.ranges.size() == 1 &&
                         !ranges_.empty() && ranges_.front().are_sure_entries_dense();
    return decides ? &ranges_.front() : nullptr;
}

bool query_indexes::has_few_values(std::size_t count) const {
    auto pass = [](std::string_view) { return walk_on::next_key; };
    return by_value_ != nullptr &&
           index_walk(*by_value_, asked_.prefix, count, pass).with_values(values_);
}

bool query_indexes::has_few_keys(std::size_t count, const field_index& some) const {
    if (asked_.prefix == some.prefix()) return some.entries().size() <= count;
    scan_cursor at(state_, asked_.prefix, asked_.prefix + '\xFF');
    for (; at && count > 0; --count) ++at;
    return !at;
}

bool query_indexes::reads_few(std::size_t count, const field_index& other_than) const {
    auto is_short = [&](const index_ranges& one) {
        return &one.index() != &other_than && &one.index() != by_value_ &&
               one.keys(std::min(count, one.steps_max()));
    };
    return has_few_values(count) || has_few_keys(count, other_than) ||
           std::ranges::any_of(ranges_, is_short);
}

std::optional<std::vector<std::string>>
query_indexes::keys_in_ranges(const std::function<bool(std::size_t steps)>& goes_on) const {
    std::vector<const index_ranges*> left;
    for (const index_ranges& one : ranges_) {
        if (&one.index() != by_value_) left.push_back(&one);
    }
    for (std::size_t steps = 64; !left.empty() && !has_few_values(steps / 2); steps *= 4) {
        for (const index_ranges* one : left) {
            if (auto keys = one->keys(std::min(steps, one->steps_max()))) return keys;
        }
        std::erase_if(left, [steps](const index_ranges* one) { return one->steps_max() <= steps; });
        if (left.empty() || has_few_keys(steps / 2, left.front()->index()) || !goes_on(steps))
            break;
    }
    return std::nullopt;
}

} // namespace weft
