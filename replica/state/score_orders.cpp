#include "replica/state/score_orders.hpp"

#include <cmath>

namespace weft {
namespace {

constexpr std::size_t members_without_order = 16;

child_ref sorted_set_at(std::string_view key) { return {key, {type_kind::sorted_set}}; }

const map_store& members_of(const map_store& root, std::string_view key) {
    static const auto& none = *new map_store();
    const object* there = root.children().find(sorted_set_at(key));
    return there == nullptr ? none : there->unhidden().as<map_store>();
}

} // namespace

score_order score_orders::of(const map_store& root, std::string_view key) const {
    const score_order* kept = orders_.find(sorted_set_at(key));
    return kept != nullptr ? *kept : score_order(members_of(root, key));
}

void score_orders::before_change(const map_store& root, std::span<const std::string_view> path) {
    if (path.size() > 1) before_ = score_in(members_of(root, path[0]), path[1]);
}

void score_orders::after_change(const map_store& root, std::span<const std::string_view> path) {
    const map_store& members = members_of(root, path[0]);
    const child_ref key = sorted_set_at(path[0]);
    if (path.size() == 1 || members.live_children() <= members_without_order / 2)
        orders_.erase(key);
    score_order* order = orders_.find(key);
    if (order == nullptr) {
        if (members.live_children() > members_without_order)
            (void)orders_.find_or_insert(key, [&] { return score_order(members); });
        return;
    }
    std::optional<double> now = score_in(members, path[1]);
    if (now == before_ && (!now || std::signbit(*now) == std::signbit(*before_))) return;
    if (before_) order->erase(*before_, path[1]);
    if (now) order->insert({*now, members.children().find_entry(child_ref{path[1], {}})->key});
}

bool score_orders::release(std::size_t& left) {
    return orders_.release(left, [](score_order& one, std::size_t& rest) {
        rest -= std::min(rest, one.size());
        return true;
    });
}

void score_orders::check_invariants(const map_store& root) const {
    for (const auto& [key, kept] : orders_) {
        auto again = score_order(members_of(root, key.name())).between(0, SIZE_MAX);
        WEFT_CHECK(std::ranges::equal(kept.between(0, SIZE_MAX), again, [](auto& a, auto& b) {
            return a.score == b.score && a.name == b.name;
        }));
    }
}

} // namespace weft
