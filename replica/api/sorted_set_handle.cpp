#include "replica/api/sorted_set_handle.hpp"

#include <algorithm>

namespace weft {

register_handle<double> sorted_set_handle::register_of(std::string_view member) const {
    return {access_, path_.child(member_name(member))};
}

result<void> sorted_set_handle::set(std::string_view member, double score) {
    return register_of(member).set(score);
}

result<void> sorted_set_handle::increment(std::string_view member, double by) {
    return register_of(member).increment(by);
}

result<void> sorted_set_handle::remove_member(std::string_view member) {
    return register_of(member).remove();
}

result<void> sorted_set_handle::read_order(
    const std::function<void(const map_store&, const score_order&)>& visitor) const {
    return access_->read_at(path_, [&](const state_view& now) {
        if (const object* there = now.objects.find(object_path::parts(path_), type_))
            visitor(there->as<map_store>(), now.objects.order_of(path_.key()));
    });
}

result<std::optional<double>> sorted_set_handle::score(std::string_view member) const {
    std::string name = member_name(member);
    return read_or<std::optional<double>>(
        [&](const object* all) { return score_in(all->as<map_store>(), name); }, std::nullopt);
}

result<std::size_t> sorted_set_handle::size() const {
    return read_or<std::size_t>(
        [](const object* all) { return all->as<map_store>().live_children(); }, 0);
}

result<std::optional<std::size_t>> sorted_set_handle::rank(std::string_view member) const {
    std::string name = member_name(member);
    std::optional<std::size_t> out;
    auto read = read_order([&](const map_store& all, const score_order& order) {
        if (auto has = score_in(all, name)) out = order.rank_of(*has, name);
    });
    if (!read) return fail(read.error());
    return out;
}

result<std::vector<scored_member>>
sorted_set_handle::members(const std::function<rank_range(const score_order&)>& which) const {
    score_order order; // a copy, so that nobody waits while many members are read
    auto read = read_order([&](const map_store&, const score_order& now) { order = now; });
    if (!read) return fail(read.error());
    auto [first, end] = which(order);
    std::vector<scored_member> out;
    for (const score_order::entry& one : order.between(first, end))
        out.push_back({std::string(one.member()), one.score});
    return out;
}

result<std::vector<scored_member>> sorted_set_handle::by_rank(std::size_t first,
                                                              std::size_t count) const {
    return members([=](const score_order&) {
        return rank_range{first, first + std::min(count, SIZE_MAX - first)};
    });
}

result<std::vector<scored_member>> sorted_set_handle::highest(std::size_t count) const {
    auto out = members([=](const score_order& all) {
        return rank_range{all.size() - std::min(count, all.size()), all.size()};
    });
    if (out) std::ranges::reverse(*out);
    return out;
}

result<std::vector<scored_member>> sorted_set_handle::by_score(double least, double most) const {
    return members([=](const score_order& all) {
        return rank_range{all.count_before([=](const auto& one) { return one.score < least; }),
                          all.count_before([=](const auto& one) { return one.score <= most; })};
    });
}

} // namespace weft
