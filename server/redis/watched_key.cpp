#include "server/redis/watched_key.hpp"

#include "crdt/score_order.hpp"

#include <algorithm>

namespace weft {
namespace {

bool has_same_elements(const add_wins_store<value>& a, const add_wins_store<value>& b) {
    return a.entries().shares_all(b.entries()) ||
           (a.size() == b.size() &&
            std::ranges::all_of(a, [&](const auto& one) { return b.find(one.key) != nullptr; }));
}

bool has_same_fields(const map_store& a, const map_store& b, bool are_scores) {
    if (a.children().shares_all(b.children())) return true;
    if (a.live_children() != b.live_children()) return false;
    if (!are_scores) return a == b;
    return std::ranges::all_of(a.children(), [&](const child_entry& one) {
        return score_in(a, one.key.name()) == score_in(b, one.key.name());
    });
}

bool has_same_content(const std::pair<type_id, object>& a, const std::pair<type_id, object>& b) {
    if (a.first != b.first) return false;
    if (const auto* set = std::get_if<add_wins_store<value>>(&a.second.data()))
        return has_same_elements(*set, b.second.as<add_wins_store<value>>());
    if (const auto* map = std::get_if<map_store>(&a.second.data()))
        return has_same_fields(*map, b.second.as<map_store>(),
                               a.first.kind == type_kind::sorted_set);
    return a.second == b.second;
}

} // namespace

watched_key::watched_key(redis_database& in, std::string_view key) {
    const auto& all = in.root_of(key).children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        if (at->value.live()) objects_.emplace_back(at->key.type(), at->value);
    }
    if (!objects_.empty()) moment_ms_ = in.moment_of(key);
    readings_ = in.state().conflicts.hash_of_readings(in.state().objects, key);
}

bool watched_key::has_changed(redis_database& in, std::string_view key) const {
    const watched_key now(in, key);
    return moment_ms_ != now.moment_ms_ || readings_ != now.readings_ ||
           !std::ranges::equal(objects_, now.objects_, has_same_content);
}

} // namespace weft
