#pragma once
#include "replica/state/keyspace.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

// What a revert asks about a key, whatever types it has.
namespace weft {

// Expired objects are among them.
[[nodiscard]] inline std::vector<const object*> stored_objects_at(const keyspace& in,
                                                                  const std::string& key) {
    std::vector<const object*> out;
    const auto& children = in.root_of(key).children();
    for (auto at = children.lower_bound(child_ref{key, before_all_types});
         at != children.end() && at->key.name() == key; ++at) {
        if (at->value.unhidden().live()) out.push_back(&at->value);
    }
    return out;
}

[[nodiscard]] inline bool is_there(const keyspace& in, const std::string& key) {
    return std::ranges::any_of(stored_objects_at(in, key),
                               [](const object* one) { return one->live(); });
}

[[nodiscard]] inline bool has_writes_beyond(const keyspace& now, const keyspace& before,
                                            const std::string& key) {
    std::set<dot> later;
    for (const object* one : stored_objects_at(now, key))
        one->for_each_dot([&](dot at) { later.insert(at); });
    for (const object* one : stored_objects_at(before, key))
        one->for_each_dot([&](dot at) { later.erase(at); });
    return !later.empty();
}

} // namespace weft
