#include "crdt/score_order.hpp"

#include <cmath>
#include <numeric>

namespace weft {
namespace {

constexpr std::size_t page_members_max = 128;

// A score that is no number counts as 0. Only a faulty peer writes one.
double score_of(const object& live) {
    double score =
        value_traits<double>::unwrap(latest(*live.writes())->payload.content).value_or(0);
    return std::isnan(score) ? 0 : score;
}

auto before_member(double score, std::string_view name) {
    return [=](const score_order::entry& one) {
        return one.score != score ? one.score < score : one.name.name() < name;
    };
}

// Gives the object for writing, and copies it first if it is shared. The reads of earlier owners happen
// before our writes.
template <class T>
T& unshared(std::shared_ptr<T>& which) {
    if (which.use_count() > 1) return *(which = std::make_shared<T>(*which));
    (void)std::shared_ptr<T>(which); // destroying a copy acquires; use_count does not
    return *which;
}

} // namespace

std::optional<double> score_in(const map_store& sorted_set, std::string_view name) {
    const object* there = sorted_set.find({name, {type_kind::lww_register}});
    if (there == nullptr || !there->live()) return std::nullopt;
    return score_of(*there);
}

score_order::score_order(const map_store& sorted_set) {
    for (const auto& one : sorted_set.children()) {
        if (one.value.live()) insert({score_of(one.value), one.key});
    }
}

score_order::page& score_order::own(std::size_t number) {
    return unshared(unshared(pages_).all[number]);
}

void score_order::insert(entry fresh) {
    if (size_++ == 0) {
        pages_ = std::make_shared<pages>(pages{{std::make_shared<page>(1, std::move(fresh))}, {1}});
        return;
    }
    auto [number, at] = find(before_member(fresh.score, fresh.name.name()));
    page& into = own(number);
    into.insert(into.begin() + static_cast<std::ptrdiff_t>(at), std::move(fresh));
    if (++pages_->sizes[number] < page_members_max) return;
    constexpr std::uint32_t half = page_members_max / 2;
    auto behind = static_cast<std::ptrdiff_t>(number + 1);
    auto upper = std::make_shared<page>(std::make_move_iterator(into.begin() + half),
                                        std::make_move_iterator(into.end()));
    into.erase(into.begin() + half, into.end());
    into.shrink_to_fit();
    pages_->ends.insert(pages_->ends.begin() + (behind - 1), into.back());
    pages_->all.insert(pages_->all.begin() + behind, std::move(upper));
    pages_->sizes[number] = half;
    pages_->sizes.insert(pages_->sizes.begin() + behind, half);
}

void score_order::erase(double score, std::string_view name) {
    auto [number, at] = find(before_member(score, name));
    page& from = own(number);
    WEFT_CHECK(at < from.size() && from[at].name.name() == name);
    from.erase(from.begin() + static_cast<std::ptrdiff_t>(at));
    --size_;
    if (from.size() < from.capacity() / 4) from.shrink_to_fit();
    if (--pages_->sizes[number] > 0) return;
    if (auto& ends = pages_->ends; !ends.empty())
        ends.erase(ends.begin() + static_cast<std::ptrdiff_t>(std::min(number, ends.size() - 1)));
    pages_->all.erase(pages_->all.begin() + static_cast<std::ptrdiff_t>(number));
    pages_->sizes.erase(pages_->sizes.begin() + static_cast<std::ptrdiff_t>(number));
}

std::size_t score_order::members_before(std::size_t number) const {
    auto first = pages_->sizes.begin();
    return std::accumulate(first, first + static_cast<std::ptrdiff_t>(number), std::size_t{0});
}

std::size_t score_order::rank_of(double score, std::string_view name) const {
    return count_before(before_member(score, name));
}

std::vector<score_order::entry> score_order::between(std::size_t first, std::size_t end) const {
    std::vector<entry> out;
    end = std::min(end, size_);
    if (first >= end) return out;
    std::size_t count = end - first;
    out.reserve(count);
    std::size_t number = 0;
    for (; first >= pages_->sizes[number]; ++number) first -= pages_->sizes[number];
    for (; out.size() < count; ++number, first = 0) {
        const page& from = *pages_->all[number];
        for (std::size_t at = first; at < from.size() && out.size() < count; ++at)
            out.push_back(from[at]);
    }
    return out;
}

} // namespace weft
